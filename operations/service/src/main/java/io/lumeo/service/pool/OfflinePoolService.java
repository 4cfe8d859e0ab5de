package io.lumeo.service.pool;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.host.VolumeMounter;
import io.lumeo.pools.NbdExportController;
import io.lumeo.pools.PoolHandle;
import io.lumeo.pools.PoolStatusLineView;
import io.lumeo.pools.ThinPoolView;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.client.DirectoryPoolStorageSystem;
import io.lumeo.service.client.PoolServerClient;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.service.environment.PoolLocation;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.thin.repair.OfflineMetadataTools;
import io.lumeo.thin.repair.PoolMetadataCheckReport;
import io.lumeo.thin.repair.PoolMetadataRecovery;
import io.lumeo.thin.repair.PoolMetadataRecoveryReport;
import io.lumeo.thin.repair.PoolMetadataRecoveryReport.DataLoss;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Creates one of Lumeo's own pools, and checks, dumps and rebuilds its metadata. Except for
/// [#status], the pool must not be open.
public record OfflinePoolService(LocalServiceContext context, PoolLocation pool) {
  /// A new pool.
  ///
  /// @param plan what is created, as an imperative
  /// @param maxMetadataBytes the most metadata that the format can use
  /// @param pool null in a dry run
  public record PoolCreationResult(
      String plan, long maxMetadataBytes, @Nullable ThinPoolView pool) {}

  /// The destination of rebuilt metadata.
  ///
  /// @param into a new file or blank device; null to replace the pool's metadata
  /// @param metadataBytes 0 for the size of the device or of the old metadata
  /// @param preview receives the report before confirmation is requested
  public record RebuildTarget(
      @Nullable Path into, long metadataBytes, Consumer<PoolMetadataRecoveryReport> preview) {}

  /// The result of a repair.
  ///
  /// @param recovery null if the check found nothing to repair
  public record PoolRepairResult(
      PoolMetadataCheckReport check, @Nullable PoolMetadataRecoveryReport recovery) {}

  /// Creates the files of the pool.
  ///
  /// @throws StorageException.AlreadyExists if a file holds a pool
  public PoolCreationResult create(PoolSpec spec) throws IOException {
    pool.rejectCluster();
    var files = pool.files();
    var format = spec.format(files);
    var wanted = new NewPoolValidator(files, format);
    wanted.check();
    var plan = wanted.describe(pool.toString());
    if (context.dryRun()) {
      return new PoolCreationResult(plan, ThinVolumeManager.maxMetadataBytes(), null);
    }
    if (pool.isDirectory()) {
      TrustedDirectory.openOrCreate(pool.directory()).close();
    }
    try (var volumes = ThinVolumeManager.create(files, format)) {
      return new PoolCreationResult(
          plan,
          ThinVolumeManager.maxMetadataBytes(),
          new PoolHandle(volumes, NbdExportController.NONE).pool());
    }
  }

  /// The dm-thin status line, from the pool's server if one runs.
  public PoolStatusLineView status() throws IOException {
    pool.rejectCluster();
    var server =
        pool.isDirectory()
            ? PoolServerClient.find(pool.directory())
            : Optional.<PoolServerClient>empty();
    if (server.isPresent()) {
      return server.get().status();
    }
    try (var open =
        pool.isDirectory()
            ? DirectoryPoolStorageSystem.files(pool.directory()).connect()
            : pool.runExclusively(() -> PoolHandle.open(pool.files()))) {
      return open.status();
    }
  }

  /// Checks the metadata, and optionally clears the needs-check flag.
  ///
  /// @throws IOException if the pool is in use or unreadable
  public PoolMetadataCheckReport check(boolean clearNeedsCheck) throws IOException {
    requireNotServed("check");
    var files = pool.filesOrMetadata();
    return clearNeedsCheck
        ? audit()
            .run(
                pool,
                "pool.check",
                () ->
                    runWithProgress(
                        "checking",
                        progress -> OfflineMetadataTools.clearNeedsCheck(files, progress)))
        : runWithProgress("checking", progress -> OfflineMetadataTools.check(files, progress));
  }

  /// Writes the metadata in the XML format of `thin_dump`.
  ///
  /// @throws IOException if the pool is in use or unreadable, or the output fails
  public void dump(OutputStream out, ProgressMonitor progress) throws IOException {
    requireNotServed("dump");
    pool.runExclusively(() -> {
      OfflineMetadataTools.dump(pool.filesOrMetadata(), out, labeled("dumping", progress));
      return pool;
    });
  }

  /// Rebuilds damaged metadata from what can be read, after confirmation.
  ///
  /// @param root the block of the root to use; 0 for the best candidate
  /// @param dataBlockBytes 0 unless neither the superblock nor the catalog has it
  /// @throws IOException if the pool is in use, the rebuild fails, or the caller declines
  public PoolRepairResult repair(long root, long dataBlockBytes, RebuildTarget target)
      throws IOException {
    requireNotServed("repair");
    var check =
        runWithProgress("checking", progress -> ThinVolumeManager.check(pool.files(), progress));
    if (check.isClean() && target.into() == null) {
      if (root != 0 || target.metadataBytes() != 0) {
        throw new StorageException.InvalidArgument(
            ("the metadata is consistent and will not be repaired in place, so --root and"
                    + " --meta-size require --into; to redo an earlier repair (only if nothing was"
                    + " written since), first move %1$s.damaged to %1$s and %1$s.damaged.catalog to"
                    + " %2$s")
                .formatted(pool.files().metadata(), pool.files().catalog()));
      }
      return new PoolRepairResult(check, null);
    }
    return new PoolRepairResult(
        check,
        rebuild(
            target,
            "repair",
            "the pool metadata will be replaced by the parts of it that can be recovered",
            (recovery, progress) -> recovery.repair(root, dataBlockBytes, progress)));
  }

  /// Rebuilds the metadata from a dump, after confirmation.
  ///
  /// @param force whether to accept a dump although the pool has changed since
  /// @throws IOException if the pool is in use, the dump is invalid, or the caller declines
  public PoolMetadataRecoveryReport restore(Path dump, boolean force, RebuildTarget target)
      throws IOException {
    requireNotServed("restore");
    return rebuild(
        target,
        "restore",
        "the metadata will be replaced by the dump: newer mappings will be lost, and"
            + " blocks freed since then may contain another volume's data",
        (recovery, progress) -> {
          var report = recovery.restore(dump, progress);
          if (recovery.isDumpOutdated() && !force) {
            throw new StorageException.Refused(
                ("cannot restore %s: the pool has changed since this dump, so newer data would be"
                        + " lost and volumes could return each other's data; repair the pool or"
                        + " use a newer dump, or pass --force and check every volume afterwards")
                    .formatted(dump));
          }
          return report;
        });
  }

  /// Summarizes what a recovery loses.
  public static String losses(PoolMetadataRecoveryReport report) {
    long volumes = report.losses().stream().map(DataLoss::thinId).distinct().count();
    var known = "losses in %d volume%s".formatted(volumes, volumes == 1 ? "" : "s");
    if (isRootUncertain(report)) {
      return (volumes == 0 ? "" : known + ", and ") + "flushed writes may be lost in any volume";
    }
    return volumes == 0 ? "no known loss" : known;
  }

  /// Whether the root that a recovery has chosen may be out of date. Only the superblock or the
  /// shutdown record shows that a root is the latest, even if no other was found.
  public static boolean isRootUncertain(PoolMetadataRecoveryReport report) {
    return report.candidates().stream()
        .limit(1)
        .anyMatch(taken -> !taken.inSuperblock() && !taken.noted());
  }

  private interface RebuildStep {
    PoolMetadataRecoveryReport run(
        PoolMetadataRecovery recovery, io.lumeo.thin.PoolProgressMonitor progress)
        throws IOException;
  }

  private PoolMetadataRecoveryReport rebuild(
      RebuildTarget target, String verb, String warning, RebuildStep build) throws IOException {
    var into = target.into();
    try (var recovery = new PoolMetadataRecovery(pool.files(), into, target.metadataBytes())) {
      var report = runWithProgress("rebuilding", progress -> build.run(recovery, progress));
      target.preview().accept(report);
      if (context.dryRun()) {
        return report;
      }
      PoolLocation.PoolOperation<PoolMetadataRecoveryReport> install =
          () ->
              runWithProgress(
                  "installing",
                  progress -> {
                    recovery.install(progress);
                    return report;
                  });
      if (into == null) {
        if (pool.isDirectory()) {
          VolumeMounter.requireNoAttachment(pool.directory());
        }
        context.confirm("%s (%s)".formatted(warning, losses(report)));
        return audit().run(pool, "pool." + verb, install);
      }
      if (Files.exists(into)) {
        // Btrfs, RAID members and damaged metadata also begin with zeroes.
        context.confirm(
            ("%s will be overwritten and may contain data: only its first 4 KiB are known"
                    + " to be blank")
                .formatted(into));
      }
      return install.run();
    }
  }

  private interface ProgressTask<T> {
    T run(io.lumeo.thin.PoolProgressMonitor progress) throws IOException;
  }

  private <T> T runWithProgress(String label, ProgressTask<T> work) throws IOException {
    try (var progress = context.progress(ProgressActivity.STEPS)) {
      return pool.runExclusively(() -> work.run(labeled(label, progress)));
    }
  }

  private static io.lumeo.thin.PoolProgressMonitor labeled(String label, ProgressMonitor progress) {
    return (done, total) -> {
      progress.report(label, done, total);
      return !progress.isCancelled();
    };
  }

  private OfflinePoolAuditor audit() {
    return new OfflinePoolAuditor(context.environment(), context::warn);
  }

  /// Identifies the pool's server, which the lock error would not. Also rejects a cluster
  /// directory.
  private void requireNotServed(String verb) throws IOException {
    pool.rejectCluster();
    if (!pool.isDirectory()) {
      return;
    }
    Path directory = pool.directory();
    var server = RunningServerInfo.find(directory);
    if (server.isPresent()) {
      throw new StorageException.Busy(
          "%s is served by process %d; stop that process to %s the pool"
              .formatted(directory, server.get().pid(), verb));
    }
  }
}
