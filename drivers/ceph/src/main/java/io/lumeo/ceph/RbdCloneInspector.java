package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.Sha256;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import java.time.Duration;

/// Inspects a clone by exporting it with `qemu-nbd` on the client host. This does not depend on the
/// kernel's RBD client or its feature support.
///
/// @param host inspects the export on that host
record RbdCloneInspector(CephClient client, CephStateReader reader, VolumeFileSystemInspector host)
    implements VolumeFileSystemInspector {
  /// Ceph forgets a client that was killed after 30 seconds.
  private static final Duration WATCHER_TIMEOUT = Duration.ofSeconds(45);

  SnapshotInspectionReport inspectClone(
      String inspection,
      RbdVolume clone,
      SnapshotInspectionRequest request,
      ProgressMonitor progress)
      throws StorageException {
    var socket = directory(inspection) + "/nbd";
    client.expectSuccess(HostCommand.of("mkdir", "--mode=700", directory(inspection)));
    try {
      var serve =
          HostCommand.of(
              "qemu-nbd",
              "--fork",
              "--persistent",
              "--shared=8",
              "--format=raw",
              "--socket=" + socket,
              clone.address(client.settings().connectionOptions()));
      var result = client.run(serve);
      if (!result.succeeded()) {
        throw new CommandFailed(
            ("%s; inspecting a snapshot requires QEMU's RBD driver (Debian package"
                    + " qemu-block-extra)")
                .formatted(client.toFailure(serve, result).getMessage()));
      }
      return inspect(inspection, "nbd+unix:///?socket=" + socket, request, progress);
    } finally {
      boolean interrupted = Thread.interrupted();
      try {
        stop(inspection);
        var retries = new RetryWindow(WATCHER_TIMEOUT, Duration.ofMillis(200));
        while (!reader.watchers(clone).isEmpty() && retries.awaitNextAttempt()) {
          progress.report("wait until '%s' is closed".formatted(clone.name()), 0, 0);
        }
      } finally {
        if (interrupted) {
          Thread.currentThread().interrupt();
        }
      }
    }
  }

  @Override
  public SnapshotInspectionReport inspect(
      String inspection,
      String address,
      SnapshotInspectionRequest request,
      ProgressMonitor progress)
      throws StorageException {
    return host.inspect(inspection, address, request, progress);
  }

  @Override
  public void removeLeftover(String inspection) throws StorageException {
    host.removeLeftover(inspection);
    stop(inspection);
  }

  private void stop(String inspection) throws StorageException {
    // It fails if that server has ended already.
    var _ =
        client.run(
            HostCommand.of(
                "pkill", "--full", "^[^ ]*qemu-nbd .* --socket=" + directory(inspection) + "/"));
    client.expectSuccess(HostCommand.of("rm", "--recursive", "--force", directory(inspection)));
  }

  /// The name is unpredictable, and creating the directory fails if it exists.
  private static String directory(String inspection) {
    return "/tmp/lumeo-" + Sha256.hex(inspection).substring(0, 32);
  }
}
