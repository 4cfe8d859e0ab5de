package io.lumeo.service.backup;

import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.SnapshotCopyResult;
import io.lumeo.copies.buckets.BackupRepository;
import io.lumeo.copies.buckets.BucketUrl;
import io.lumeo.copies.buckets.SnapshotBackup;
import io.lumeo.copies.buckets.SnapshotDownloader;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Restores a backup from a bucket into a pool.
record BackupRestorer(LocalServiceContext context) {

  /// Restores a backup.
  ///
  /// @param name the new snapshot's name; null to keep the name in the bucket
  List<OperationResult> copy(StorageAddress source, String target, @Nullable String name)
      throws StorageSystemException, IOException {
    if (BucketUrl.hasScheme(target)) {
      throw new StorageSystemException.Unsupported(
          "cannot copy directly between buckets; copy to a directory first");
    }
    var lines = new ArrayList<OperationResult>();
    try (var buckets = BackupBucketService.open(context, source.system())) {
      var bucket = buckets.bucket();
      var copy = bucket.contents().find(source.path());
      var locator = context.locator();
      var destination =
          SnapshotCopyDestination.parse(target, RemedyAction.COPY_SNAPSHOT.of(source), locator);
      if (destination.needsPool()) {
        if (context.dryRun()) {
          var description =
              "create a pool and download " + HumanFormat.bytes(copy.manifest().dataBytes());
          return List.of(
              OperationResult.dryRun(destination.system(), copy.manifest().name(), description));
        }
        lines.add(destination.createPool());
      }
      var there = destination.open(context);
      var configuration = locator.locate(destination.system()).open().configuration();
      try (var workspace = context.workspace(configuration)) {
        var run = new SnapshotCopyRun(workspace.changes(), workspace.recorder(), context.author());
        var snapshotName =
            name == null
                ? there.copyName(
                    copy.manifest().volumeUuid(),
                    copy.manifest().volume(),
                    copy.manifest().snapshot())
                : name;
        lines.add(download(run, bucket, copy, there, snapshotName));
      }
    }
    return lines;
  }

  private OperationResult download(
      SnapshotCopyRun run,
      BackupRepository bucket,
      SnapshotBackup copy,
      SnapshotCopyTarget there,
      String name)
      throws StorageSystemException, IOException {
    var host = there.host();
    SnapshotCopyRun.checkReadable(host);
    var manifest = copy.manifest();
    var source = new StorageAddress(bucket.name(), manifest.name()).toString();
    var download =
        new SnapshotDownloader(bucket, copy, host.system(), there.inventory(), there.pool());
    if (context.dryRun() && download.existing().isPresent()) {
      return OperationResult.done(host.name(), source, "already up to date");
    }
    if (context.dryRun()) {
      download.dryRun(name);
      return OperationResult.dryRun(
          host.name(),
          source,
          "download up to "
              + HumanFormat.bytes(manifest.dataBytes())
              + SnapshotCopyRun.suffix(download.sectorSizes().warnings()));
    }
    try (var progress = context.progress(ProgressActivity.TRANSFER)) {
      var copied =
          run.recorded(
              host,
              manifest.snapshotUuid(),
              "%s to %s".formatted(source, host.name()),
              () -> download.download(name, run.applier(), progress),
              done -> "%s, id %s, %s".formatted(source, copy.id(), describe(there, copy, done)));
      return OperationResult.done(host.name(), source, describe(there, copy, copied));
    }
  }

  private static String describe(
      SnapshotCopyTarget there, SnapshotBackup copy, SnapshotCopyResult copied) {
    var name = there.nameOf(copy.manifest().volume() + "@" + copied.name());
    return copied.unchanged()
        ? "unchanged: already exists as %s".formatted(name)
        : "restored as %s: %s downloaded, all checksums match"
                .formatted(name, HumanFormat.bytes(copied.transferredBytes()))
            + SnapshotCopyRun.suffix(copied.warnings());
  }
}
