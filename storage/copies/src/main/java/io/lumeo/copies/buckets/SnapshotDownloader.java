package io.lumeo.copies.buckets;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.copies.SectorSizes;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyResult;
import io.lumeo.copies.TargetSpaceChecker;
import io.lumeo.copies.ZeroRangeVerifier;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.CommandFailed;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/// Restores a backup from a bucket into a pool of any storage system, as a read-only snapshot. Not
/// thread-safe.
///
/// Each chunk is verified against its checksum, and the whole snapshot again once it is read-only.
/// Until then it is an incomplete copy, and the next attempt fetches only the missing chunks. The
/// bucket is only read.
public final class SnapshotDownloader {
  private final BackupRepository bucket;
  private final SnapshotBackupManifest manifest;
  private final StorageSystem target;
  private final Pool pool;
  private final TargetSpaceChecker targetSpace;

  /// The pool's instances of this snapshot: the original, complete copies and incomplete ones.
  private final List<Volume> present;

  /// @param inventory the target's inventory
  /// @param pool the target pool
  public SnapshotDownloader(
      BackupRepository bucket,
      SnapshotBackup backup,
      StorageSystem target,
      Inventory inventory,
      Pool pool) {
    this.bucket = bucket;
    this.manifest = backup.manifest();
    this.target = target;
    this.pool = pool;
    targetSpace = new TargetSpaceChecker(target, pool);
    var uuid = backup.manifest().snapshotUuid();
    var index = backup.manifest().index();
    present =
        inventory.volumes().stream()
            .filter(one -> one.pool().equals(pool.uuid()) && !VolumeTags.isInTrash(one.tags()))
            .filter(one -> one.sizeBytes() >= backup.manifest().sizeBytes())
            .filter(one ->
                one.uuid().equals(uuid)
                    || VolumeTags.copySourceIn(one.tags()).equals(Optional.of(uuid)))
            // Any writer to the bucket can forge a backup with another one's UUID.
            .filter(one -> VolumeTags.contentIn(one.tags()).orElse(index).equals(index))
            .toList();
  }

  /// The snapshot or a complete copy of it, if the pool already has one.
  public Optional<Volume> existing() {
    return present.stream()
        .filter(one -> one.readOnly() && !VolumeTags.isIncompleteCopy(one.tags()))
        .filter(one -> !one.tags().contains(VolumeTags.DIVERGED))
        .findFirst();
  }

  /// Runs the initial checks of [#download] without changing anything.
  ///
  /// @throws StorageSystemException if the index is damaged, or the download would be rejected or
  ///   would not fit
  public void dryRun(String name) throws StorageSystemException {
    var chunks = bucket.chunks(manifest);
    if (resumable().isEmpty()) {
      targetSpace.check(extents(chunks));
      var _ = target.plan(beginCopyChange(name));
    }
  }

  /// Downloads the snapshot, resuming an earlier attempt if possible.
  ///
  /// @param name its name, unless a resumed download already has another
  /// @throws StorageSystemException.OutOfSpace if it does not fit; thrown before the pool is full
  public SnapshotCopyResult download(
      String name, SnapshotCopier.ChangeApplier applier, ProgressMonitor progress)
      throws StorageSystemException {
    var chunks = bucket.chunks(manifest);
    var warnings = new ArrayList<>(sectorSizes().warnings());
    var complete = existing().orElse(null);
    if (complete != null) {
      if (matches(complete.uuid(), chunks, progress)) {
        return new SnapshotCopyResult(
            complete.uuid(), complete.name(), 0, Optional.empty(), true, List.of());
      }
      applier.applyOrThrow(
          target,
          new Change.SetTags(
              complete.uuid(), new TreeSet<>(List.of(VolumeTags.DIVERGED)), new TreeSet<>()));
      warnings.add(
          "%s differs from the backup and is marked as diverged".formatted(complete.name()));
    }
    var resumable = resumable().orElse(null);
    var actualName = resumable == null ? name : resumable.name();
    if (resumable != null) {
      long fetched = resumable.readOnly() ? 0 : fetchAll(resumable.uuid(), chunks, true, progress);
      if (completeOrDelete(resumable.uuid(), chunks, applier, progress)) {
        return new SnapshotCopyResult(
            resumable.uuid(), actualName, fetched, Optional.empty(), false, warnings);
      }
      warnings.add(
          "the incomplete copy %s had been modified, so the copy started over"
              .formatted(actualName));
    } else {
      targetSpace.check(extents(chunks));
    }
    var volume = applier.applyOrThrow(target, beginCopyChange(actualName)).volumes().getFirst();
    long fetched = fetchAll(volume, chunks, false, progress);
    if (!completeOrDelete(volume, chunks, applier, progress)) {
      throw new CommandFailed(
          ("the data written to %s differs from the backup in %s; check the target's disks,"
                  + " then retry")
              .formatted(target.name(), bucket.name()));
    }
    return new SnapshotCopyResult(volume, actualName, fetched, Optional.empty(), false, warnings);
  }

  /// Returns whether the copy equals the backup, and so was completed.
  private boolean completeOrDelete(
      String volume,
      List<BackupChunk> chunks,
      SnapshotCopier.ChangeApplier applier,
      ProgressMonitor progress)
      throws StorageSystemException {
    applier.applyOrThrow(target, new Change.SealCopy(volume));
    boolean equal = matches(volume, chunks, progress);
    applier.applyOrThrow(
        target, equal ? new Change.CompleteCopy(volume) : new Change.Purge(volume));
    return equal;
  }

  /// Whether a snapshot holds these chunks, and zeroes everywhere else.
  private boolean matches(String snapshot, List<BackupChunk> chunks, ProgressMonitor progress)
      throws StorageSystemException {
    var mapped = target.delta(snapshot, null).alignedToSectors(Long.MAX_VALUE).written();
    long done = 0;
    for (var batch : BackupChunk.batches(chunks)) {
      if (progress.isCancelled()) {
        throw new StorageSystemException.Cancelled(
            "the copy was interrupted; the next attempt resumes it");
      }
      if (!missing(snapshot, batch, false).isEmpty()) {
        return false;
      }
      done += VolumeRange.totalBytes(extents(batch));
      progress.report("verify", done, manifest.dataBytes());
    }
    return ZeroRangeVerifier.readsAsZeroes(
        target, snapshot, VolumeRange.subtract(mapped, extents(chunks)));
  }

  /// Returns the bytes that were fetched.
  private long fetchAll(
      String volume, List<BackupChunk> chunks, boolean resuming, ProgressMonitor progress)
      throws StorageSystemException {
    long fetched = 0;
    long done = 0;
    try (var requests = new ObjectRequestPipeline(progress)) {
      for (var batch : BackupChunk.batches(chunks)) {
        requests.checkNotCancelled();
        var missing = resuming ? missing(volume, batch, true) : batch;
        done += VolumeRange.totalBytes(extents(batch));
        if (!missing.isEmpty()) {
          fetched += fetch(volume, missing, requests, progress, done);
        }
        progress.report("copy", done, manifest.dataBytes());
      }
    }
    return fetched;
  }

  /// An incomplete copy without a base. One with a base may have data where this backup has holes.
  private Optional<Volume> resumable() {
    return present.stream()
        .filter(one ->
            VolumeTags.isIncompleteCopy(one.tags()) && VolumeTags.copyBaseIn(one.tags()).isEmpty())
        .findFirst();
  }

  /// The sector sizes of the backup and of the target pool.
  ///
  /// @throws StorageSystemException if the target cannot be queried
  public SectorSizes sectorSizes() throws StorageSystemException {
    return new SectorSizes(manifest.sectorBytes(), target.sectorBytes(pool.uuid()));
  }

  private Change.BeginCopy beginCopyChange(String name) throws StorageSystemException {
    return new Change.BeginCopy(
        pool.uuid(),
        name,
        manifest.sizeBytes(),
        null,
        manifest.snapshotUuid(),
        manifest.volumeUuid(),
        manifest.takenAt(),
        sectorSizes()
            .addTo(
                List.of(
                    VolumeTags.copiedFrom("s3", manifest.volume()),
                    VolumeTags.content(manifest.index()))));
  }

  private List<BackupChunk> missing(String volume, List<BackupChunk> batch, boolean writable)
      throws StorageSystemException {
    var missing = new ArrayList<BackupChunk>();
    try (var parts = target.open(volume, extents(batch), writable)) {
      long position = 0;
      for (var chunk : batch) {
        var content = new byte[chunk.lengthBytes(manifest.sizeBytes())];
        parts.read(position, content.length).get(content);
        position += content.length;
        if (!Sha256.hex(content).equals(chunk.checksum())) {
          missing.add(chunk);
        }
      }
    }
    return missing;
  }

  /// Returns the bytes that were fetched.
  ///
  /// @param doneBytes the progress when these have arrived
  private long fetch(
      String volume,
      List<BackupChunk> chunks,
      ObjectRequestPipeline requests,
      ProgressMonitor progress,
      long doneBytes)
      throws StorageSystemException {
    var extents = extents(chunks);
    targetSpace.checkNow(extents);
    try (var parts = target.open(volume, extents, true)) {

      long position = 0;
      for (var chunk : chunks) {
        long at = position;
        requests.submit(() -> {
          var content = ByteBuffer.wrap(bucket.content(chunk, manifest));
          return () -> {
            progress.report("copy", doneBytes - parts.sizeBytes() + at, manifest.dataBytes());

            parts.write(at, content);
          };
        });
        position += chunk.lengthBytes(manifest.sizeBytes());
      }
      requests.awaitAll();

      return position;
    }
  }

  private List<VolumeRange> extents(List<BackupChunk> chunks) {
    long size = manifest.sizeBytes();
    return VolumeRange.normalize(
        chunks.stream().flatMap(chunk -> chunk.extents(size).stream()).toList(), size);
  }
}
