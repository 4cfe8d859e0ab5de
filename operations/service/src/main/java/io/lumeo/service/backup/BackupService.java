package io.lumeo.service.backup;

import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.buckets.BackupRepository;
import io.lumeo.copies.buckets.BucketUrl;
import io.lumeo.copies.buckets.SnapshotUploader;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.service.snapshot.SnapshotOperationResults;
import io.lumeo.service.volume.VolumeLookup;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Copies snapshots to and from any target that a user can name: a directory, a host, or a bucket.
public record BackupService(LocalServiceContext context) {

  /// A local path with the extension of a disk image; the group is qemu's name for a format other
  /// than raw.
  private static final Pattern IMAGE = Pattern.compile("[^:]*\\.(?:img|raw|(qcow2|vdi|vhdx|vmdk))");

  /// Copies a snapshot, a new snapshot of a volume, or a backup in a bucket.
  ///
  /// @param target a directory, a configured name, `HOST:GROUP/POOL`, or `s3://BUCKET/PREFIX`
  /// @param name of the copy; null for that of the snapshot
  /// @throws StorageSystemException if the source does not exist or the transfer fails
  /// @throws IOException if the target is invalid or the audit log cannot be written
  public SnapshotCopyReport copy(StorageAddress source, String target, @Nullable String name)
      throws StorageSystemException, IOException {
    if (BucketUrl.hasScheme(source.system())) {
      return new SnapshotCopyReport(
          new BackupRestorer(context).copy(source, target, name), null, null);
    }
    var found = ResolvedSnapshot.find(context, VolumeLookup.any(source));
    if (BucketUrl.hasScheme(target)) {
      return toBucket(found, target, name);
    }
    rejectImageFile(found, target);
    var retry = RemedyAction.COPY_SNAPSHOT.of(found.name());
    return copies()
        .copy(found, SnapshotCopyDestination.parse(target, retry, context.locator()), name);
  }

  /// Compares the copies in a pool with their source snapshots.
  ///
  /// @throws StorageSystemException if the target is a bucket or the comparison fails
  /// @throws IOException if the audit log cannot be written
  public SnapshotOperationResults compare(StorageAddress source, String target)
      throws StorageSystemException, IOException {
    if (BucketUrl.hasScheme(target)) {
      throw new StorageSystemException.Unsupported(
          "backups in a bucket cannot be compared, only verified against their checksums",
          RemedyAction.VERIFY_BACKUP.of(target).withInstruction("run: {command}"));
    }
    var found = ResolvedSnapshot.find(context, VolumeLookup.any(source));
    var retry = RemedyAction.COMPARE_COPIES.of(found.name());
    return copies().compare(found, SnapshotCopyDestination.parse(target, retry, context.locator()));
  }

  private SnapshotCopyService copies() {
    return new SnapshotCopyService(context, new HashSet<>());
  }

  private SnapshotCopyReport toBucket(ResolvedSnapshot found, String url, @Nullable String name)
      throws StorageSystemException, IOException {
    SnapshotCopyRun.checkReadable(found.host());
    try (var buckets = BackupBucketService.open(context, url);
        var workspace = context.workspace(found.configuration())) {
      var bucket = buckets.bucket();
      if (context.dryRun()) {
        return SnapshotCopyReport.of(found, List.of(dryRun(found, bucket)), null);
      }
      if (!found.snapshot().isSnapshot()) {
        var _ = bucket.contents(); // a wrong key or bucket leaves no snapshot behind
      }
      var results = new ArrayList<OperationResult>();
      var source = copies().snapshotOf(found, workspace, results);
      try {
        var done = upload(copies().run(workspace), source, bucket, name);
        results.add(source.done(describe(bucket, done)));
        var address = new StorageAddress(bucket.name(), done.backup().shortId());
        return SnapshotCopyReport.of(
            found,
            results,
            new SnapshotCopyReport.CopyLocation(
                address, true, SnapshotCopyService.sourcePool(source)));
      } catch (StorageSystemException failure) {
        copies().warnIfTaken(found, source);
        throw failure;
      }
    }
  }

  private SnapshotUploader.UploadResult upload(
      SnapshotCopyRun run, ResolvedSnapshot source, BackupRepository bucket, @Nullable String name)
      throws StorageSystemException, IOException {
    var upload = uploadOf(source, bucket);
    var backupName = name == null ? source.snapshot().name() : name;
    try (var progress = context.progress(ProgressActivity.TRANSFER)) {
      return run.recorded(
          source.host(),
          source.snapshot().uuid(),
          "%s to %s".formatted(source.name(), bucket.name()),
          () -> upload.upload(backupName, progress),
          uploaded ->
              "%s %s, id %s"
                  .formatted(source.name(), describe(bucket, uploaded), uploaded.backup().id()));
    }
  }

  private static SnapshotUploader uploadOf(ResolvedSnapshot source, BackupRepository bucket)
      throws StorageSystemException {
    return new SnapshotUploader(
        source.host().system(), source.inventory(), source.snapshot(), bucket);
  }

  private static String describe(BackupRepository bucket, SnapshotUploader.UploadResult done) {
    return "backed up to %s as %s: %s read, %s sent"
        .formatted(
            bucket.name(),
            done.backup().manifest().name(),
            HumanFormat.bytes(done.readBytes()),
            HumanFormat.bytes(done.sentBytes()));
  }

  private OperationResult dryRun(ResolvedSnapshot found, BackupRepository bucket)
      throws StorageSystemException {
    if (!found.snapshot().isSnapshot()) {
      var _ = bucket.contents();
      var _ = found.host().system().plan(copies().snapshotChange(found));
      return found.dryRun("take a snapshot and copy it to " + bucket.name());
    }
    var bytes = HumanFormat.bytes(uploadOf(found, bucket).dryRun());
    return found.dryRun(
        "read %s and upload the chunks that are missing from %s".formatted(bytes, bucket.name()));
  }

  /// A user who specifies `photos.img` expects a file, but would get a pool directory of that name.
  private void rejectImageFile(ResolvedSnapshot found, String target) throws IOException {
    var image = IMAGE.matcher(target);
    if (!image.matches() || Files.isDirectory(Path.of(target))) {
      return;
    }
    var export = RemedyAction.EXPORT_VOLUME.of(found.name()).withOptions(context.commandOptions());
    throw new StorageException.InvalidArgument(
        ("the target must be a pool, not an image file; append '/' for a pool directory, or"
                + " create an image while the volume is served: qemu-img convert -f raw -O %s \"$(%s"
                + " | head -n 1)\" %s")
            .formatted(
                image.group(1) == null ? "raw" : image.group(1),
                export.command(),
                HumanFormat.shellQuote(target)));
  }
}
