package io.lumeo.plugins.csi;

import static io.lumeo.grpc.GrpcService.error;

import com.google.protobuf.BoolValue;
import com.google.protobuf.Empty;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.lumeo.filesystem.FileSystemType;
import io.lumeo.grpc.GrpcService;
import io.lumeo.grpc.generated.Csi;
import io.lumeo.service.mount.AttachmentService;
import io.lumeo.service.volume.ProvisioningService;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The CSI driver for one storage system: its identity, and the state that its services share.
/// Thread-safe.
public final class CsiDriver {
  private static final int CONTROLLER_SERVICE = 1;
  private static final int VOLUME_ACCESSIBILITY_CONSTRAINTS = 2;
  private static final int GROUP_CONTROLLER_SERVICE = 3;
  private static final int SNAPSHOT_METADATA_SERVICE = 4;
  private static final int ONLINE_EXPANSION = 1;

  private final String name;
  private final String version;
  private final Set<String> busy = ConcurrentHashMap.newKeySet();
  final String node;
  final boolean shared;
  final AttachmentService attachments;
  final ProvisioningService storage;
  final @Nullable ClaimRedirector claims;

  /// Creates a driver.
  ///
  /// @param shared whether every node reaches the same system; otherwise volumes stay on `node`
  /// @param kubernetes null if the driver has no service account
  public CsiDriver(
      String name,
      String version,
      String node,
      boolean shared,
      AttachmentService attachments,
      @Nullable KubernetesApi kubernetes) {
    this.claims = kubernetes == null ? null : new ClaimRedirector(kubernetes, name + "/node");
    this.name = name;
    this.version = version;
    this.node = node;
    this.shared = shared;
    this.attachments = attachments;
    this.storage = new ProvisioningService(attachments.context());
  }

  /// The services of CSI 1.12.
  public List<GrpcService> services() {
    var controller = new GrpcService("csi.v1.Controller");
    var snapshots = new CsiSnapshotService(this);
    new CsiControllerService(this).addTo(controller);
    snapshots.addTo(controller);
    return List.of(
        identity(),
        controller,
        snapshots.groups(),
        snapshots.metadata(),
        new CsiNodeService(this).service());
  }

  /// The kubelet's plug-in registration service, which makes a registrar sidecar unnecessary.
  ///
  /// @param endpoint the socket of the CSI services, as the kubelet sees it
  public GrpcService registration(Path endpoint) {
    var info =
        Csi.RegistrationInfo.newBuilder()
            .setType("CSIPlugin")
            .setName(name)
            .setEndpoint(endpoint.toString())
            .addSupportedVersions("1.0.0")
            .build();
    return new GrpcService("pluginregistration.Registration")
        .unary("GetInfo", Empty.getDefaultInstance(), _ -> info)
        .action(
            "NotifyRegistrationStatus",
            Csi.RegistrationStatus.getDefaultInstance(),
            status -> {
              if (!status.getPluginRegistered()) {
                attachments.context().warn("the kubelet rejected the driver: " + status.getError());
              }
            });
  }

  private GrpcService identity() {
    var empty = Empty.getDefaultInstance();
    var services =
        new ArrayList<>(
            List.of(CONTROLLER_SERVICE, GROUP_CONTROLLER_SERVICE, SNAPSHOT_METADATA_SERVICE));
    if (!shared) {
      services.add(VOLUME_ACCESSIBILITY_CONSTRAINTS);
    }
    var online = Csi.Capability.newBuilder().setVolumeExpansion(kind(ONLINE_EXPANSION));
    return new GrpcService("csi.v1.Identity")
        .unary(
            "GetPluginInfo",
            empty,
            _ -> Csi.PluginInfo.newBuilder().setName(name).setVendorVersion(version).build())
        .unary(
            "GetPluginCapabilities",
            empty,
            _ -> capabilities(services).toBuilder().addCapabilities(online).build())
        .unary(
            "Probe",
            empty,
            _ -> Csi.ProbeResponse.newBuilder().setReady(BoolValue.of(isReady())).build());
  }

  /// A sidecar gives up its lease while its driver is not ready, so that one on another node takes
  /// over. No other node can help with local volumes.
  private boolean isReady() {
    try {
      if (shared) {
        var _ = storage.list();
      }
      return true;
    } catch (IOException e) {
      attachments.context().warn("the driver is not ready: " + e.getMessage());
      return false;
    }
  }

  static Csi.Capabilities capabilities(List<Integer> types) {
    var all = Csi.Capabilities.newBuilder();
    types.forEach(
        type -> all.addCapabilities(Csi.Capability.newBuilder().setServiceOrRpc(kind(type))));
    return all.build();
  }

  private static Csi.Capability.Kind kind(int type) {
    return Csi.Capability.Kind.newBuilder().setType(type).build();
  }

  /// The nodes that reach the volumes; empty for all.
  Optional<Csi.Topology> topology() {
    return shared
        ? Optional.empty()
        : Optional.of(Csi.Topology.newBuilder().putSegments(name + "/node", node).build());
  }

  boolean isAccessibleFrom(Csi.Topology other) {
    return shared || node.equals(other.getSegmentsOrDefault(name + "/node", node));
  }

  /// A claim on a name or ID.
  interface Lock extends AutoCloseable {
    @Override
    void close();
  }

  /// Claims a name or ID for one call. A caller that has timed out repeats its call while the first
  /// one still runs.
  Lock lock(String field, String value) {
    require(field, !value.isEmpty());
    if (!busy.add(value)) {
      throw error(Code.ABORTED, "an operation on %s is in progress; try again".formatted(value));
    }
    return () -> busy.remove(value);
  }

  Volume volume(String id) throws IOException {
    return findVolume(id).orElseThrow(() -> notFound("volume", id));
  }

  Optional<Volume> findVolume(String id) throws IOException {
    return storage.find(id).filter(volume -> !volume.isSnapshot());
  }

  Volume snapshot(String id) throws IOException {
    return storage.find(id).filter(Volume::isSnapshot).orElseThrow(() -> notFound("snapshot", id));
  }

  private StatusRuntimeException notFound(String kind, String id) {
    return error(
        Code.NOT_FOUND,
        "%s %s does not exist%s".formatted(kind, id, shared ? "" : " on node " + node));
  }

  static void require(String field, boolean isPresent) {
    if (!isPresent) {
      throw error(Code.INVALID_ARGUMENT, "%s is required".formatted(field));
    }
  }

  /// The reason why a capability is not supported, if it is not.
  static Optional<String> unsupported(Csi.VolumeCapability capability) {
    var mode = capability.getAccessMode().getMode();
    var type = capability.getMount().getFsType();
    if (!capability.hasBlock() && !capability.hasMount()) {
      return Optional.of("a volume capability must have the access type block or mount");
    }
    if (!mode.name().startsWith("SINGLE_NODE")) {
      return Optional.of(
          "access mode %s is not supported; use ReadWriteOnce or ReadWriteOncePod"
              .formatted(mode.name()));
    }
    return type.isEmpty()
            || Stream.of(FileSystemType.values()).anyMatch(it -> it.typeName().equals(type))
        ? Optional.empty()
        : Optional.of("file system '%s' is not supported; use ext4 or xfs".formatted(type));
  }

  static void requireSupported(Csi.VolumeCapability capability) {
    var reason = unsupported(capability);
    if (reason.isPresent()) {
      throw error(Code.INVALID_ARGUMENT, reason.get());
    }
  }

  /// One page of a listing. The token names the last entry, so it stays valid if that is deleted.
  record Page(List<Volume> entries, String nextToken) {
    private static final String PREFIX = "after:";

    static Page of(Stream<Volume> all, Csi.ListRequest request) {
      var token = request.getStartingToken();
      if (!token.isEmpty() && !token.startsWith(PREFIX)) {
        throw error(Code.ABORTED, "starting_token is invalid; list again from the start");
      }
      if (request.getMaxEntries() < 0) {
        throw error(Code.INVALID_ARGUMENT, "max_entries must not be negative");
      }
      var rest =
          all.filter(volume -> (PREFIX + volume.uuid()).compareTo(token) > 0)
              .sorted(Comparator.comparing(Volume::uuid))
              .toList();
      int limit = request.getMaxEntries();
      return limit == 0 || rest.size() <= limit
          ? new Page(rest, "")
          : new Page(rest.subList(0, limit), PREFIX + rest.get(limit - 1).uuid());
    }
  }
}
