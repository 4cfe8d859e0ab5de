package io.lumeo.service.backup;

import io.lumeo.agent.runs.CopyRun;
import io.lumeo.agent.runs.CopyTarget;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.CopyResult;
import io.lumeo.copies.buckets.BackupRepository;
import io.lumeo.copies.buckets.BucketUrl;
import io.lumeo.copies.buckets.SnapshotDownloader;
import io.lumeo.copies.buckets.SnapshotBackup;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.Activity;
import io.lumeo.service.OperationResult;
import io.lumeo.service.local.LocalContext;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Restores a backup from a bucket into a pool.
record CopyFromBucket(LocalContext context) {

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
    try (var buckets = BucketService.open(context, source.system())) {
      var bucket = buckets.bucket();
      var copy = bucket.contents().find(source.path());
      var locator = context.locator();
      var destination =
          CopyDestination.parse(target, RemedyAction.COPY_SNAPSHOT.of(source), locator);
      if (destination.needsPool()) {
        if (context.dryRun()) {
          var what = "create a pool and download " + HumanFormat.bytes(copy.manifest().dataBytes());
          return List.of(OperationResult.would(destination.system(), copy.manifest().name(), what));
        }
        lines.add(destination.makePool());
      }
      var there = destination.open(context);
      var configuration = locator.locate(destination.system()).open().configuration();
      try (var place = context.workspace(configuration)) {
        var run = new CopyRun(place.changes(), place.recorder(), context.author());
        var called =
            name == null
                ? there.copyName(
                    copy.manifest().volumeUuid(),
                    copy.manifest().volume(),
                    copy.manifest().snapshot())
                : name;
        lines.add(download(run, bucket, copy, there, called));
      }
    }
    return lines;
  }

  private OperationResult download(
      CopyRun run, BackupRepository bucket, SnapshotBackup copy, CopyTarget there, String name)
      throws StorageSystemException, IOException {
    var host = there.host();
    CopyRun.checkWithinReach(host);
    var manifest = copy.manifest();
    var source = new StorageAddress(bucket.name(), manifest.name()).toString();
    var download =
        new SnapshotDownloader(bucket, copy, host.system(), there.inventory(), there.pool());
    if (context.dryRun() && download.existing().isPresent()) {
      return OperationResult.done(host.name(), source, "already up to date");
    }
    if (context.dryRun()) {
      download.dryRun(name);
      return OperationResult.would(
          host.name(),
          source,
          "download up to "
              + HumanFormat.bytes(manifest.dataBytes())
              + CopyRun.suffix(download.sectorSizes().warnings()));
    }
    try (var progress = context.progress(Activity.TRANSFER)) {
      var copied =
          run.recorded(
              host,
              manifest.snapshotUuid(),
              "%s to %s".formatted(source, host.name()),
              () -> download.download(name, run.applier(), progress),
              done -> "%s, id %s, %s".formatted(source, copy.id(), words(there, copy, done)));
      return OperationResult.done(host.name(), source, words(there, copy, copied));
    }
  }

  private static String words(CopyTarget there, SnapshotBackup copy, CopyResult copied) {
    var name = there.nameOf(copy.manifest().volume() + "@" + copied.name());
    return copied.unchanged()
        ? "unchanged: already exists as %s".formatted(name)
        : "restored as %s: %s downloaded, all checksums match"
                .formatted(name, HumanFormat.bytes(copied.transferredBytes()))
            + CopyRun.suffix(copied.warnings());
  }
}
