package io.lumeo.cluster.node;

import static java.util.Objects.requireNonNull;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.backup.DataBackup;
import io.lumeo.cluster.backup.Directories;
import io.lumeo.cluster.backup.SavedMetadata;
import io.lumeo.cluster.network.AdminClient;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.status.RestoreReport;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.common.text.HumanFormat;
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
public final class Drill {
  /// Only a hang exceeds it.
  private static final Duration PATIENCE = Duration.ofMinutes(30);

  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final String DATANODE = "datanode-1";

  /// A successfully completed step.
  public record Step(String what, Duration took) {}

  private final DataBackup backup;
  private final SavedMetadata saved;
  private final LocalCluster layout;
  private final Consumer<Step> steps;
  private final ProgressMonitor progress;
  private final AtomicReference<@Nullable Throwable> fatal = new AtomicReference<>();
  private long stepNanos = System.nanoTime();

  private Drill(DataBackup backup, Path directory, Consumer<Step> steps, ProgressMonitor progress)
      throws IOException {
    this.backup = backup;
    this.steps = steps;
    this.progress = progress;
    saved = backup.metadata();
    layout =
        LocalCluster.create(
            new ClusterDirectory(directory),
            new LocalCluster.Shape(1, 1, 1, LocalCluster.randomLoopback()));
  }

  /// Runs a drill and cleans up afterwards, unless the process is killed.
  ///
  /// @param scratch a directory with enough free space for one replica of all data
  /// @param steps receives each completed step
  /// @throws StorageException.Damaged if the backup is damaged or the restored cluster differs from
  ///     it
  public static void run(DataBackup backup, Path scratch, Consumer<Step> steps, ProgressMonitor progress)
      throws IOException {
    var directory = Files.createTempDirectory(scratch, "drill");
    try (var _ = (Closeable) () -> Directories.delete(directory)) {
      new Drill(backup, directory, steps, progress).run();
    }
  }

  /// Compares the replicas before the master starts and resumes expiry and garbage collection.
  private void run() throws IOException {
    var datanode = roomyDatanode();
    var restored = DatanodeRestore.restore(backup, datanode, backup.extents(), progress);
    // Otherwise the datanode would wait for a master to confirm its disk.
    DiskCounter.forget(
        ((NodeConfiguration.DatanodeRole) datanode.role()).disks().getFirst().directory());
    done(
        "verified the checksums and restored %d extents (%s)"
            .formatted(restored.restored(), HumanFormat.approximateBytes(backup.sizeBytes())));
    try (var admin = AdminClient.open(layout.directory().credentials());
        var _ = start(DATANODE)) {
      var checks = new DrillChecks(backup, saved.state(), admin, progress);
      checks.compareReplicas(layout.node(DATANODE).endpoint());
      done("compared every block on the datanode with the backup");
      saved.writeInto(layout.node("master-1").dataDirectory());
      try (var _ = start("master-1")) {
        checks.requireNothingAmiss(restoreMaster(admin));
        done("restored the master from the state of " + saved.description().takenAt());
        done("read %d files and verified their checksums".formatted(checks.verifyFiles()));
        try (var _ = start("gateway-1")) {
          int count = checks.readVolumes(requireNonNull(layout.nbdSockets().get("gateway-1")));
          done(
              ("compared the extent tables of %d volumes and snapshots, and read from each"
                  + " over NBD")
                  .formatted(count));
        }
      }
    }
    requireNoFatalFailure();
  }

  /// A store keeps the larger capacity.
  private NodeConfiguration roomyDatanode() throws IOException {
    var node = layout.node(DATANODE);
    var role = (NodeConfiguration.DatanodeRole) node.role();
    var disk = role.disks().getFirst();
    var roomy = JsonRecordMapper.with(disk, "capacityBytes", disk.capacityBytes() + 2 * backup.sizeBytes());
    return JsonRecordMapper.with(node, "role", JsonRecordMapper.with(role, "disks", List.of(roomy)));
  }

  private RestoreReport restoreMaster(AdminClient admin) throws IOException {
    var others = saved.state().nodes().stream().map(node -> node.id()).toList();
    var retries = new RetryWindow(PATIENCE, PAUSE);
    var without = List.<String>of();
    do {
      requireNoFatalFailure();
      var report = admin.call(new AdminRequest.Restore(without), Duration.ofSeconds(15), PATIENCE);
      if (report.finishedAt() != null) {
        return report;
      }
      without = report.heard().contains(DATANODE) ? others : without;
    } while (retries.awaitNextAttempt());
    throw new StorageException.Failed(
        "restoring the drill's master timed out after " + UnitFormat.format(PATIENCE));
  }

  private Node start(String name) throws IOException {
    return Node.start(layout.node(name), fatal::set);
  }

  private void requireNoFatalFailure() throws StorageException {
    var failure = fatal.get();
    if (failure != null) {
      throw new StorageException.Failed(
          "a node of the drill cluster failed: " + failure.getMessage(), failure);
    }
  }

  private void done(String what) {
    long now = System.nanoTime();
    steps.accept(new Step(what, Duration.ofNanos(now - stepNanos)));
    stepNanos = now;
  }
}
