package io.lumeo.plugins.csi;

import static io.lumeo.grpc.GrpcService.error;
import static io.lumeo.plugins.csi.CsiDriver.require;
import static io.lumeo.service.volume.ProvisioningService.usableBytes;

import com.google.protobuf.Empty;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.lumeo.block.StorageException;
import io.lumeo.filesystem.FileSystemType;
import io.lumeo.filesystem.LuksHeaderEditor;
import io.lumeo.grpc.GrpcService;
import io.lumeo.grpc.generated.Csi;
import io.lumeo.service.mount.AttachmentService;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// CSI's Node service. Unpublishing, unstaging and statistics do not contact the storage system.
record CsiNodeService(CsiDriver driver) {
  private static final int STAGE_UNSTAGE_VOLUME = 1;
  private static final int GET_VOLUME_STATS = 2;
  private static final int EXPAND_VOLUME = 3;
  private static final int VOLUME_CONDITION = 4;
  private static final int SINGLE_NODE_MULTI_WRITER = 5;

  /// The entry of a Kubernetes secret that has the key of an encrypted volume.
  private static final String KEY_SECRET = "encryptionKey";

  GrpcService service() {
    var capabilities =
        CsiDriver.capabilities(
            List.of(
                STAGE_UNSTAGE_VOLUME,
                GET_VOLUME_STATS,
                EXPAND_VOLUME,
                VOLUME_CONDITION,
                SINGLE_NODE_MULTI_WRITER));
    var info = Csi.NodeInfo.newBuilder().setNodeId(driver.node);
    driver.topology().ifPresent(info::setAccessibleTopology);
    var node = info.build();
    return new GrpcService("csi.v1.Node")
        .unary("NodeGetCapabilities", Empty.getDefaultInstance(), _ -> capabilities)
        .unary("NodeGetInfo", Empty.getDefaultInstance(), _ -> node)
        .action("NodeStageVolume", Csi.NodeStageRequest.getDefaultInstance(), this::stage)
        .action("NodeUnstageVolume", Csi.NodePathRequest.getDefaultInstance(), this::unstage)
        .action("NodePublishVolume", Csi.NodePublishRequest.getDefaultInstance(), this::publish)
        .action("NodeUnpublishVolume", Csi.NodePathRequest.getDefaultInstance(), this::unpublish)
        .unary("NodeGetVolumeStats", Csi.NodePathRequest.getDefaultInstance(), this::stats)
        .unary("NodeExpandVolume", Csi.NodeExpandRequest.getDefaultInstance(), this::expand);
  }

  private void stage(Csi.NodeStageRequest request) throws IOException {
    var staging = path("staging_target_path", request.getStagingTargetPath());
    CsiDriver.requireSupported(request.getVolumeCapability());
    try (var _ = driver.lock("volume_id", request.getVolumeId())) {
      ensureStaged(
          request.getVolumeId(), staging, request.getVolumeCapability(), request.getSecretsMap());
    }
  }

  /// Returns the device or the mounted directory.
  private Path ensureStaged(
      String id, Path staging, Csi.VolumeCapability capability, Map<String, String> secrets)
      throws IOException {
    var attachments = driver.attachments;
    var key = secrets.get(KEY_SECRET);
    if (key == null) {
      return ensureStaged(attachments, id, staging, capability);
    }
    var keyFile = Files.createTempFile(LuksHeaderEditor.MEMORY_DIRECTORY, "lumeo-secret-", "");
    try {
      Files.writeString(keyFile, key);
      return ensureStaged(
          new AttachmentService(attachments.context(), attachments.gateway(), keyFile),
          id,
          staging,
          capability);
    } finally {
      Files.delete(keyFile);
    }
  }

  private Path ensureStaged(
      AttachmentService attachments, String id, Path staging, Csi.VolumeCapability capability)
      throws IOException {
    var volume = driver.volume(id);
    if (driver.shared
        && !CsiControllerService.publishedNode(volume).equals(Optional.of(driver.node))) {
      throw error(
          Code.FAILED_PRECONDITION,
          "volume '%s' is not published to node %s; publish it first"
              .formatted(volume.name(), driver.node));
    }
    if (capability.hasBlock()) {
      return attachments.attachDevice(volume);
    }
    var mount = capability.getMount();
    var type = mount.getFsType().isEmpty() ? null : FileSystemType.named(mount.getFsType());
    attachments.mount(volume, staging, type, mount.getMountFlagsList());
    return staging.toRealPath();
  }

  private void unstage(Csi.NodePathRequest request) throws IOException {
    var staging = path("staging_target_path", request.getPath());
    try (var _ = driver.lock("volume_id", request.getVolumeId())) {
      driver.attachments.unmount(staging);
      driver.attachments.detach(request.getVolumeId());
    }
  }

  /// Stages the volume again if necessary: after a reboot, the kubelet may skip that call, and the
  /// pod would write to the node's own disk.
  private void publish(Csi.NodePublishRequest request) throws IOException {
    var id = request.getVolumeId();
    var target = path("target_path", request.getTargetPath());
    var capability = request.getVolumeCapability();
    CsiDriver.requireSupported(capability);
    var mode = capability.getAccessMode().getMode();
    boolean readOnly = request.getReadonly() || mode == Csi.AccessMode.SINGLE_NODE_READER_ONLY;

    try (var _ = driver.lock("volume_id", id)) {
      if (request.getStagingTargetPath().isEmpty()) {
        throw error(
            Code.FAILED_PRECONDITION, "staging_target_path is required; stage the volume first");
      }
      var source =
          ensureStaged(
              id,
              path("staging_target_path", request.getStagingTargetPath()),
              capability,
              request.getSecretsMap());
      if (mode == Csi.AccessMode.SINGLE_NODE_SINGLE_WRITER
          && driver.attachments.status(id, target).isEmpty()
          && driver.attachments.isMountedElsewhere(id, source)) {
        throw error(
            Code.FAILED_PRECONDITION,
            "volume %s allows one writer, and is already published".formatted(id));
      }
      driver.attachments.bind(
          id, source, target, readOnly, capability.getMount().getMountFlagsList());
    }
  }

  private void unpublish(Csi.NodePathRequest request) throws IOException {
    var target = path("target_path", request.getPath());
    try (var _ = driver.lock("volume_id", request.getVolumeId())) {
      driver.attachments.unmount(target);
      Files.deleteIfExists(target);
    }
  }

  private Csi.VolumeStats stats(Csi.NodePathRequest request) throws IOException {
    var status = status(request.getVolumeId(), request.getPath());
    var problem = status.problem();
    var stats =
        Csi.VolumeStats.newBuilder()
            .setVolumeCondition(
                Csi.VolumeCondition.newBuilder()
                    .setAbnormal(problem != null)
                    .setMessage(problem == null ? "healthy" : problem));
    var bytes = Csi.VolumeStats.Usage.newBuilder().setUnit(Csi.VolumeStats.Unit.BYTES);
    var usage = status.usage();
    if (usage == null) {
      return stats.addUsage(bytes.setTotal(status.deviceBytes())).build();
    }
    return stats
        .addUsage(
            bytes
                .setTotal(usage.sizeBytes())
                .setUsed(usage.usedBytes())
                .setAvailable(usage.availableBytes()))
        .addUsage(
            Csi.VolumeStats.Usage.newBuilder()
                .setUnit(Csi.VolumeStats.Unit.INODES)
                .setTotal(usage.inodes())
                .setUsed(usage.usedInodes())
                .setAvailable(usage.inodes() - usage.usedInodes()))
        .build();
  }

  /// Also grows the volume itself, which for a local volume no controller has done.
  private Csi.ExpandResponse expand(Csi.NodeExpandRequest request) throws IOException {
    try (var _ = driver.lock("volume_id", request.getVolumeId())) {
      status(request.getVolumeId(), request.getVolumePath());
      var volume = driver.volume(request.getVolumeId());
      var grown = growVolume(volume, request.getCapacityRange());
      driver.attachments.grow(grown);
      return Csi.ExpandResponse.newBuilder().setCapacityBytes(usableBytes(grown)).build();
    }
  }

  /// After any other code than `FAILED_PRECONDITION`, the kubelet would not start the pod until the
  /// volume has grown.
  private Volume growVolume(Volume volume, Csi.CapacityRange range) throws IOException {
    try {
      return new CsiControllerService(driver).grow(volume, range);
    } catch (StatusRuntimeException e) {
      throw e.getStatus().getCode() == Code.RESOURCE_EXHAUSTED
          ? error(Code.FAILED_PRECONDITION, String.valueOf(e.getStatus().getDescription()))
          : e;
    } catch (StorageException.Refused | StorageException.OutOfSpace e) {
      throw error(Code.FAILED_PRECONDITION, String.valueOf(e.getMessage()));
    }
  }

  private AttachmentService.MountStatus status(String id, String path) throws IOException {
    require("volume_id", !id.isEmpty());
    require("volume_path", !path.isEmpty());
    return driver
        .attachments
        .status(id, Path.of(path))
        .orElseThrow(
            () -> error(Code.NOT_FOUND, "volume %s is not mounted at %s".formatted(id, path)));
  }

  private static Path path(String field, String value) {
    require(field, !value.isEmpty());
    return Path.of(value).toAbsolutePath();
  }
}
