package io.lumeo.compatibility.containers;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.lumeo.grpc.GrpcTestClient;
import io.lumeo.grpc.generated.Csi;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/// The CSI calls that Kubernetes makes, with one staging directory per volume.
public final class CsiClient implements AutoCloseable {
  public static final long MIB = 1 << 20;
  public static final Csi.VolumeCapability BLOCK =
      capability().setBlock(Csi.VolumeCapability.BlockVolume.getDefaultInstance()).build();

  public final GrpcTestClient grpc;
  private final Path directory;

  public CsiClient(Path socket, Path directory) {
    this.grpc = new GrpcTestClient(socket);
    this.directory = directory;
  }

  public static Csi.VolumeCapability fileSystem(String type) {
    return capability()
        .setMount(Csi.VolumeCapability.MountVolume.newBuilder().setFsType(type))
        .build();
  }

  private static Csi.VolumeCapability.Builder capability() {
    return Csi.VolumeCapability.newBuilder()
        .setAccessMode(
            Csi.VolumeCapability.Access.newBuilder().setMode(Csi.AccessMode.SINGLE_NODE_WRITER));
  }

  public static Csi.Id id(String id) {
    return Csi.Id.newBuilder().setId(id).build();
  }

  /// The body of a gRPC request: a compression flag, the message's length, and the message.
  public static byte[] frame(MessageLite request) {
    var body = request.toByteArray();
    return ByteBuffer.allocate(5 + body.length).put((byte) 0).putInt(body.length).put(body).array();
  }

  public static Csi.CreateVolumeRequest.Builder request(String name, long mib) {
    return Csi.CreateVolumeRequest.newBuilder()
        .setName(name)
        .addVolumeCapabilities(BLOCK)
        .setCapacityRange(range(mib));
  }

  private static Csi.CapacityRange range(long mib) {
    return Csi.CapacityRange.newBuilder().setRequiredBytes(mib * MIB).build();
  }

  public static void assertFails(Status.Code code, ThrowingCallable call) {
    assertThatThrownBy(call).hasMessageStartingWith(code + ": ");
  }

  public String create(Csi.CreateVolumeRequest.Builder request) {
    return grpc.call(
            "csi.v1.Controller/CreateVolume",
            request.build(),
            Csi.VolumeResponse.getDefaultInstance())
        .getVolume()
        .getVolumeId();
  }

  public String restore(String name, long mib, String snapshot) {
    return create(
        request(name, mib)
            .setVolumeContentSource(
                Csi.VolumeContentSource.newBuilder().setSnapshot(id(snapshot))));
  }

  public void delete(String volume) {
    grpc.call("csi.v1.Controller/DeleteVolume", id(volume));
  }

  public String snapshot(String volume, String name) {
    var request =
        Csi.CreateSnapshotRequest.newBuilder().setSourceVolumeId(volume).setName(name).build();
    return grpc.call(
            "csi.v1.Controller/CreateSnapshot", request, Csi.SnapshotResponse.getDefaultInstance())
        .getSnapshot()
        .getSnapshotId();
  }

  public void attach(String volume, String node) {
    grpc.call(
        "csi.v1.Controller/ControllerPublishVolume",
        Csi.ControllerPublishRequest.newBuilder()
            .setVolumeId(volume)
            .setNodeId(node)
            .setVolumeCapability(BLOCK)
            .build());
  }

  public void detach(String volume, String node) {
    grpc.call(
        "csi.v1.Controller/ControllerUnpublishVolume",
        Csi.ControllerUnpublishRequest.newBuilder().setVolumeId(volume).setNodeId(node).build());
  }

  public Path staging(String volume) {
    return directory.resolve(volume + ".staging");
  }

  public Path target(String volume) {
    return directory.resolve(volume + ".target");
  }

  public void stage(String volume, Csi.VolumeCapability capability) {
    stage(volume, capability, Map.of());
  }

  public void stage(String volume, Csi.VolumeCapability capability, Map<String, String> secrets) {
    grpc.call(
        "csi.v1.Node/NodeStageVolume",
        Csi.NodeStageRequest.newBuilder()
            .putAllSecrets(secrets)
            .setVolumeId(volume)
            .setStagingTargetPath(staging(volume).toString())
            .setVolumeCapability(capability)
            .build());
  }

  /// Publishes a volume, without staging it first.
  public Path publish(String volume, Csi.VolumeCapability capability) {
    publish(volume, capability, target(volume), false);
    return target(volume);
  }

  public void publish(
      String volume, Csi.VolumeCapability capability, Path target, boolean readOnly) {
    grpc.call(
        "csi.v1.Node/NodePublishVolume",
        Csi.NodePublishRequest.newBuilder()
            .setVolumeId(volume)
            .setStagingTargetPath(staging(volume).toString())
            .setTargetPath(target.toString())
            .setVolumeCapability(capability)
            .setReadonly(readOnly)
            .build());
  }

  /// Unpublishes and unstages a volume.
  public void unpublish(String volume) {
    grpc.call("csi.v1.Node/NodeUnpublishVolume", path(volume, target(volume)));
  }

  public void release(String volume) {
    unpublish(volume);
    grpc.call("csi.v1.Node/NodeUnstageVolume", path(volume, staging(volume)));
  }

  public Csi.VolumeStats stats(String volume) {
    return grpc.call(
        "csi.v1.Node/NodeGetVolumeStats",
        path(volume, target(volume)),
        Csi.VolumeStats.getDefaultInstance());
  }

  public void expand(String volume, long mib) {
    grpc.call(
        "csi.v1.Node/NodeExpandVolume",
        Csi.NodeExpandRequest.newBuilder()
            .setVolumeId(volume)
            .setVolumePath(target(volume).toString())
            .setCapacityRange(range(mib))
            .build());
  }

  private static Csi.NodePathRequest path(String volume, Path path) {
    return Csi.NodePathRequest.newBuilder().setVolumeId(volume).setPath(path.toString()).build();
  }

  @Override
  public void close() {
    grpc.close();
  }
}
