package io.lumeo.service.pool;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.pools.PoolHandle;
import io.lumeo.pools.ThinPoolView;
import io.lumeo.pools.ExportController;
import io.lumeo.pools.PoolStatusLineView;
import io.lumeo.service.Activity;
import io.lumeo.service.client.DirectoryPool;
import io.lumeo.service.client.RunningServer;
import io.lumeo.service.client.ServerClient;
import io.lumeo.service.local.LocalContext;
import io.lumeo.service.local.PoolRef;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.thin.repair.MetadataCheckReport;
import io.lumeo.thin.repair.OfflineMetadataTools;
import io.lumeo.thin.repair.MetadataRecovery;
import io.lumeo.thin.repair.MetadataRecoveryReport;
import io.lumeo.thin.repair.MetadataRecoveryReport.DataLoss;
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
public record PoolFileService(LocalContext context, PoolRef pool) {
  /// A new pool.
  ///
  /// @param plan what is created, as an imperative
  /// @param maxMetadataBytes the most metadata that the format can use
  /// @param pool null in a dry run
  public record Created(String plan, long maxMetadataBytes, @Nullable ThinPoolView pool) {}

  /// The destination of rebuilt metadata.
  ///
  /// @param into a new file or blank device; null to replace the pool's metadata
  /// @param metadataBytes 0 for the size of the device or of the old metadata
  /// @param preview receives the report before confirmation is requested
  public record Rebuild(
      @Nullable Path into, long metadataBytes, Consumer<MetadataRecoveryReport> preview) {}

  /// The result of a repair.
  ///
  /// @param recovery null if the check found nothing to repair
  public record Repaired(MetadataCheckReport check, @Nullable MetadataRecoveryReport recovery) {}

  /// Creates the files of the pool.
  ///
  /// @throws StorageException.AlreadyExists if a file holds a pool
  public Created create(PoolSpec spec) throws IOException {
    pool.refuseCluster();
    var files = pool.files();
    var format = spec.format(files);
    var wanted = new NewPool(files, format);
    wanted.check();
    var plan = wanted.describe(pool.toString());
    if (context.dryRun()) {
      return new Created(plan, ThinVolumeManager.maxMetadataBytes(), null);
    }
    if (pool.isDirectory()) {
      TrustedDirectory.openOrCreate(pool.directory()).close();
    }
    try (var volumes = ThinVolumeManager.create(files, format)) {
      return new Created(
          plan, ThinVolumeManager.maxMetadataBytes(), new PoolHandle(volumes, ExportController.NONE).pool());
    }
  }

  /// The dm-thin status line, from the pool's server if one runs.
  ///
  /// @throws StorageSystemException if the server is unreachable or returns an error
  /// @throws IOException if the pool cannot be opened
  public PoolStatusLineView status() throws StorageSystemException, IOException {
    pool.refuseCluster();
    var server =
        pool.isDirectory() ? ServerClient.find(pool.directory()) : Optional.<ServerClient>empty();
    if (server.isPresent()) {
      return server.get().status();
    }
    try (var open =
        pool.isDirectory()
            ? DirectoryPool.files(pool.directory()).connect()
            : pool.exclusively(() -> PoolHandle.open(pool.files()))) {
      return open.status();
    }
  }

  /// Checks the metadata, and optionally clears the needs-check flag.
  ///
  /// @throws IOException if the pool is in use or unreadable
  public MetadataCheckReport check(boolean clearNeedsCheck) throws IOException {
    refuseServed("check");
    var files = pool.filesOrMetadata();
    return clearNeedsCheck
        ? audit()
            .run(
                pool,
                "pool.check",
                () ->
                    watched("checking", progress -> OfflineMetadataTools.clearNeedsCheck(files, progress)))
        : watched("checking", progress -> OfflineMetadataTools.check(files, progress));
  }

  /// Writes the metadata in the XML format of `thin_dump`.
  ///
  /// @throws IOException if the pool is in use or unreadable, or the output fails
  public void dump(OutputStream out, ProgressMonitor progress) throws IOException {
    refuseServed("dump");
    pool.exclusively(() -> {
      OfflineMetadataTools.dump(pool.filesOrMetadata(), out, labelled("dumping", progress));
      return pool;
    });
  }

  /// Rebuilds damaged metadata from what can be read, after confirmation.
  ///
  /// @param root the block of the root to use; 0 for the best candidate
  /// @param dataBlockBytes 0 unless neither the superblock nor the catalog has it
  /// @throws IOException if the pool is in use, the rebuild fails, or the caller declines
  public Repaired repair(long root, long dataBlockBytes, Rebuild target) throws IOException {
    refuseServed("repair");
    var check = watched("checking", progress -> ThinVolumeManager.check(pool.files(), progress));
    if (check.isClean() && target.into() == null) {
      if (root != 0 || target.metadataBytes() != 0) {
        throw new StorageException.InvalidArgument(
            ("the metadata is consistent, so --root and --meta-size require --into; to redo"
                + " a repair when nothing was written since, first move %1$s.damaged to %1$s and"
                + " %1$s.damaged.catalog to %2$s")
                .formatted(pool.files().metadata(), pool.files().catalog()));
      }
      return new Repaired(check, null);
    }
    return new Repaired(
        check,
        rebuild(
            target,
            "repair",
            "the metadata will be replaced by its recoverable parts",
            (recovery, progress) -> recovery.repair(root, dataBlockBytes, progress)));
  }

  /// Rebuilds the metadata from a dump, after confirmation.
  ///
  /// @throws IOException if the pool is in use, the dump is invalid, or the caller declines
  public MetadataRecoveryReport restore(Path dump, Rebuild target) throws IOException {
    refuseServed("restore");
    return rebuild(
        target,
        "restore",
        "the metadata will be replaced by the dump: newer mappings will be lost, and"
            + " blocks freed since then may contain another volume's data",
        (recovery, progress) -> recovery.restore(dump, progress));
  }

  /// Summarizes what a recovery loses.
  public static String losses(MetadataRecoveryReport report) {
    long volumes = report.losses().stream().map(DataLoss::thinId).distinct().count();
    var known = "losses in %d volume%s".formatted(volumes, volumes == 1 ? "" : "s");
    if (isRootUncertain(report)) {
      return (volumes == 0 ? "" : known + ", and ") + "flushed writes may be lost in any volume";
    }
    return volumes == 0 ? "no known loss" : known;
  }

  /// Only the superblock or the shutdown record shows that a root is the latest, even if no other
  /// was found.
  public static boolean isRootUncertain(MetadataRecoveryReport report) {
    return report.candidates().stream()
        .limit(1)
        .anyMatch(taken -> !taken.inSuperblock() && !taken.noted());
  }

  private interface Build {
    MetadataRecoveryReport with(MetadataRecovery recovery, io.lumeo.thin.PoolProgressMonitor progress) throws IOException;
  }

  private MetadataRecoveryReport rebuild(Rebuild target, String verb, String warning, Build build)
      throws IOException {
    var into = target.into();
    try (var recovery = new MetadataRecovery(pool.files(), into, target.metadataBytes())) {
      var report = watched("rebuilding", progress -> build.with(recovery, progress));
      target.preview().accept(report);
      if (context.dryRun()) {
        return report;
      }
      PoolRef.Work<MetadataRecoveryReport> install =
          () ->
              watched(
                  "installing",
                  progress -> {
                    recovery.install(progress);
                    return report;
                  });
      if (into == null) {
        context.confirm("%s (%s)".formatted(warning, losses(report)));
        return audit().run(pool, "pool." + verb, install);
      }
      if (Files.exists(into)) {
        // Btrfs, RAID members and damaged metadata also begin with zeroes.
        context.confirm(
            "%s will be overwritten, and only its first 4 KiB are known to be blank"
                .formatted(into));
      }
      return install.run();
    }
  }

  private interface Watched<T> {
    T with(io.lumeo.thin.PoolProgressMonitor progress) throws IOException;
  }

  private <T> T watched(String label, Watched<T> work) throws IOException {
    try (var progress = context.progress(Activity.STEPS)) {
      return pool.exclusively(() -> work.with(labelled(label, progress)));
    }
  }

  private static io.lumeo.thin.PoolProgressMonitor labelled(String label, ProgressMonitor progress) {
    return (done, total) -> {
      progress.report(label, done, total);
      return !progress.isCancelled();
    };
  }

  private PoolAudit audit() {
    return new PoolAudit(context.environment(), context::warn);
  }

  /// Identifies the pool's server, which the lock error would not. Also rejects a cluster
  /// directory.
  private void refuseServed(String verb) throws IOException {
    pool.refuseCluster();
    if (!pool.isDirectory()) {
      return;
    }
    Path directory = pool.directory();
    var server = RunningServer.find(directory);
    if (server.isPresent()) {
      throw new StorageException.Busy(
          "%s is served by process %d; stop it to %s the pool"
              .formatted(directory, server.get().pid(), verb));
    }
  }
}
