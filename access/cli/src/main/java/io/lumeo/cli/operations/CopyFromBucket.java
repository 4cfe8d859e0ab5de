package io.lumeo.cli.operations;

import io.lumeo.agent.runs.CopyRun;
import io.lumeo.agent.runs.CopyTarget;
import io.lumeo.buckets.Bucket;
import io.lumeo.buckets.BucketUrl;
import io.lumeo.buckets.SnapshotDownload;
import io.lumeo.buckets.StoredCopy;
import io.lumeo.cli.SystemOptions;
import io.lumeo.copies.Copied;
import io.lumeo.service.local.LocalOperations;
import io.lumeo.storage.Address;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// `lumeo snapshot copy s3://BUCKET/PREFIX:COPY TARGET`: the way back from a bucket.
record CopyFromBucket(OperationsSession session, SystemOptions options, boolean dryRun) {

  /// Copies, prints the result, and returns the exit code.
  ///
  /// @param name what the snapshot is to be called; null for as in the bucket
  int copy(Address source, String target, @Nullable String name)
      throws StorageFailure, IOException {
    if (BucketUrl.isMeant(target)) {
      throw new StorageFailure.Unsupported(
          "a copy cannot go from one bucket to another directly; copy it to a folder first");
    }
    var lines = new ArrayList<RunLine>();
    try (var store = session.objectStore(source.system())) {
      var bucket = session.bucket(store);
      var copy = bucket.contents().find(source.path());
      var locator = new SystemLocator(session.environment(), options);
      var destination =
          CopyDestination.parse(target, "lumeo snapshot copy " + source.quoted(), locator);
      if (destination.needsPool()) {
        if (dryRun) {
          var what = "make a pool, and fetch " + Words.bytes(copy.manifest().dataBytes());
          return print(List.of(RunLine.would(destination.system(), copy.manifest().name(), what)));
        }
        lines.add(destination.makePool());
      }
      var there = destination.open(locator);
      var configuration = locator.locate(destination.system()).open().configuration();
      try (var place = LocalOperations.open(session.environment(), configuration, dryRun)) {
        var run = new CopyRun(place.changes(), place.recorder(), session.environment().byHand());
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
    return print(lines);
  }

  private RunLine download(
      CopyRun run, Bucket bucket, StoredCopy copy, CopyTarget there, String name)
      throws StorageFailure, IOException {
    var host = there.host();
    CopyRun.checkWithinReach(host);
    var manifest = copy.manifest();
    var source = new Address(bucket.name(), manifest.name()).toString();
    var download =
        new SnapshotDownload(bucket, copy, host.system(), there.inventory(), there.pool());
    if (dryRun && download.there().isPresent()) {
      return RunLine.done(host.name(), source, "nothing would change: it is there already");
    }
    if (dryRun) {
      download.rehearse(name);
      return RunLine.would(
          host.name(),
          source,
          "fetch up to "
              + Words.bytes(manifest.dataBytes())
              + CopyRun.suffix(download.sectorSizes().warnings()));
    }
    try (var progress = session.transferLine(options.output())) {
      var copied =
          run.recorded(
              host,
              manifest.snapshotUuid(),
              "%s to %s".formatted(source, host.name()),
              () -> download.copy(name, run.applier(), progress),
              done -> "%s, id %s, %s".formatted(source, copy.id(), words(there, copy, done)));
      return RunLine.done(host.name(), source, words(there, copy, copied));
    }
  }

  private static String words(CopyTarget there, StoredCopy copy, Copied copied) {
    var name = there.nameOf(copy.manifest().volume() + "@" + copied.name());
    return copied.unchanged()
        ? "unchanged: it is here as %s already".formatted(name)
        : "here as %s: %s fetched, all sums match"
                .formatted(name, Words.bytes(copied.carriedBytes()))
            + CopyRun.suffix(copied.warnings());
  }

  private int print(List<RunLine> lines) {
    session.printer(options).list(lines, RunLine.COLUMNS);
    return RunLine.exitCode(lines);
  }
}
