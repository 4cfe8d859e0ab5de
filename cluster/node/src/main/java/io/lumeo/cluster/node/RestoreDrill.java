package io.lumeo.cluster.node;

import static java.util.Objects.requireNonNull;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.backup.BackupWorkDirectories;
import io.lumeo.cluster.backup.DataBackupReader;
import io.lumeo.cluster.backup.MasterBackupContents;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.UnitFormat;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Tests that a data backup can be restored. It builds a temporary in-process cluster (one master,
/// datanode and gateway) from the backup and compares its contents with the backup.
///
/// The drill is isolated from the original cluster: it has its own CA, listens on loopback, and
/// drops the datanodes that do not report during the restore.
public final class RestoreDrill {
  /// Only a hang exceeds it.
  private static final Duration TIMEOUT = Duration.ofMinutes(30);

  private static final long MIN_RESTORE_BYTES_PER_SECOND = 256 << 10;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final String DATANODE = "datanode-1";

  /// A successfully completed step.
  public record DrillStep(String description, Duration duration) {}

  private final DataBackupReader backup;
  private final MasterBackupContents saved;
  private final LocalCluster layout;
  private final Consumer<DrillStep> steps;
  private final ProgressMonitor progress;
  private final AtomicReference<@Nullable Throwable> fatal = new AtomicReference<>();
  private long stepNanos = System.nanoTime();

  private RestoreDrill(
      DataBackupReader backup, Path directory, Consumer<DrillStep> steps, ProgressMonitor progress)
      throws IOException {
    this.backup = backup;
    this.steps = steps;
    this.progress = progress;
    saved = backup.metadata();
    layout =
        LocalCluster.create(
            new ClusterAdminDirectory(directory),
            new LocalCluster.ClusterTopology(1, 1, 1, LocalCluster.randomLoopback()));
  }

  /// Runs a drill and cleans up afterwards, unless the process is killed.
  ///
  /// @param scratch a directory with enough free space for one replica of all data, and three times
  ///   the metadata
  /// @param steps receives each completed step
  /// @throws StorageException.Damaged if the backup is damaged or the restored cluster differs from
  ///   it
  public static void run(
      DataBackupReader backup, Path scratch, Consumer<DrillStep> steps, ProgressMonitor progress)
      throws IOException {
    var directory = Files.createTempDirectory(scratch, "drill");
    try (var _ = (Closeable) () -> BackupWorkDirectories.delete(directory)) {
      new RestoreDrill(backup, directory, steps, progress).run();
    }
  }

  /// Compares the replicas before the master starts and resumes expiry and garbage collection.
  private void run() throws IOException {
    long imageBytes = saved.writeInto(layout.node("master-1").dataDirectory());
    var datanode = enlargedDatanode();
    var restored = DatanodeRestorer.restore(backup, datanode, backup.extents(), false, progress);
    // Otherwise the datanode would wait for a master to confirm its disk.
    DiskRollbackCounter.reset(
        ((NodeConfiguration.DatanodeConfig) datanode.role()).disks().getFirst().directory());
    completeStep(
        "verified the checksums and restored %s (%s)"
            .formatted(
                HumanFormat.count(restored.restored(), "extent"),
                HumanFormat.bytes(backup.sizeBytes())));
    try (var admin = ClusterAdminClient.open(layout.directory().credentials());
        var _ = start(DATANODE)) {
      var checks = new RestoreDrillVerifier(backup, saved.state(), admin, progress);
      checks.compareReplicas(layout.node(DATANODE).endpoint());
      completeStep("compared every block on the datanode with the backup");

      try (var _ = start("master-1")) {
        checks.checkRestoreReport(restoreMaster(admin, imageBytes));
        completeStep(
            "restored the master from the state of the cluster at "
                + saved.description().takenAt());
        completeStep(
            "read %s and verified their checksums"
                .formatted(HumanFormat.count(checks.verifyFiles(), "file")));
        try (var _ = start("gateway-1")) {
          int count = checks.readVolumes(requireNonNull(layout.nbdSockets().get("gateway-1")));
          completeStep(
              ("compared the extent tables of %d volumes and snapshots, and read from each"
                      + " over NBD")
                  .formatted(count));
        }
      }
    }
    requireNoFatalFailure();
  }

  /// A store keeps the larger capacity.
  private NodeConfiguration enlargedDatanode() throws IOException {
    var node = layout.node(DATANODE);
    var role = (NodeConfiguration.DatanodeConfig) node.role();
    var disk = role.disks().getFirst();
    var enlarged = disk.withCapacityBytes(disk.capacityBytes() + 2 * backup.sizeBytes());
    return node.withRole(role.withDisks(List.of(enlarged)));
  }

  private MasterRestoreReport restoreMaster(ClusterAdminClient admin, long imageBytes)
      throws IOException {
    var timeout = TIMEOUT.plusSeconds(imageBytes / MIN_RESTORE_BYTES_PER_SECOND);
    var others = saved.state().nodes().stream().map(node -> node.id()).toList();
    var retries = new RetryWindow(timeout, POLL_INTERVAL);
    var without = List.<String>of();
    do {
      requireNoFatalFailure();
      var report =
          admin.call(new ClusterAdminRequest.Restore(without), Duration.ofSeconds(15), timeout);
      if (report.finishedAt() != null) {
        return report;
      }
      without = report.reportedDatanodes().contains(DATANODE) ? others : without;
    } while (retries.awaitNextAttempt());
    throw new StorageException.Unavailable(
        "restoring the master of the temporary test cluster timed out after "
            + UnitFormat.format(timeout));
  }

  private ClusterNode start(String name) throws IOException {
    return ClusterNode.start(layout.node(name), fatal::set);
  }

  private void requireNoFatalFailure() throws StorageException {
    var failure = fatal.get();
    if (failure != null) {
      throw new StorageException.Unavailable(
          "a node of the temporary test cluster failed: " + failure.getMessage(), failure);
    }
  }

  private void completeStep(String description) {
    long now = System.nanoTime();
    steps.accept(new DrillStep(description, Duration.ofNanos(now - stepNanos)));
    stepNanos = now;
  }
}
