package io.lumeo.copies.buckets;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.copies.Copied;
import io.lumeo.copies.SectorSizes;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.TargetSpace;
import io.lumeo.copies.ZeroCheck;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.CommandFailed;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.Extent;
import io.lumeo.storage.naming.OwnTags;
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
public final class SnapshotDownload {
  private final Bucket bucket;
  private final Manifest manifest;
  private final StorageSystem target;
  private final Pool pool;
  private final TargetSpace room;

  /// The pool's instances of this snapshot: the original, complete copies and incomplete ones.
  private final List<Volume> present;

  /// @param inventory the target's inventory
  /// @param pool the target pool
  public SnapshotDownload(
      Bucket bucket, StoredCopy copy, StorageSystem target, Inventory inventory, Pool pool) {
    this.bucket = bucket;
    this.manifest = copy.manifest();
    this.target = target;
    this.pool = pool;
    room = new TargetSpace(target, pool);
    var uuid = copy.manifest().snapshotUuid();
    var index = copy.manifest().index();
    present =
        inventory.volumes().stream()
            .filter(one -> one.pool().equals(pool.uuid()) && !OwnTags.isInTrash(one.tags()))
            .filter(one -> one.sizeBytes() >= copy.manifest().sizeBytes())
            .filter(one ->
                one.uuid().equals(uuid) || OwnTags.copiedIn(one.tags()).equals(Optional.of(uuid)))
            // Any writer to the bucket can forge a backup with another one's UUID.
            .filter(one -> OwnTags.contentIn(one.tags()).orElse(index).equals(index))
            .toList();
  }

  /// The snapshot or a complete copy of it, if the pool already has one.
  public Optional<Volume> there() {
    return present.stream()
        .filter(one -> one.readOnly() && !OwnTags.isArriving(one.tags()))
        .filter(one -> !one.tags().contains(OwnTags.DIVERGED))
        .findFirst();
  }

  /// Runs the initial checks of [#copy] without changing anything.
  ///
  /// @throws StorageFailure if the index is damaged, or the download would be rejected or would not
  ///     fit
  public void rehearse(String name) throws StorageFailure {
    var chunks = bucket.chunks(manifest);
    if (begun().isEmpty()) {
      room.check(extents(chunks));
      var _ = target.plan(beginning(name));
    }
  }

  /// Downloads the snapshot, resuming an earlier attempt if possible.
  ///
  /// @param name its name, unless a resumed download already has another
  /// @throws StorageFailure.OutOfSpace if it does not fit; thrown before the pool is full
  public Copied copy(String name, SnapshotCopier.Applier applier, ProgressMonitor progress)
      throws StorageFailure {
    var chunks = bucket.chunks(manifest);
    var warnings = new ArrayList<>(sectorSizes().warnings());
    var whole = there().orElse(null);
    if (whole != null) {
      if (matches(whole.uuid(), chunks, progress)) {
        return new Copied(whole.uuid(), whole.name(), 0, Optional.empty(), true, List.of());
      }
      applier.complete(
          target,
          new Change.SetTags(
              whole.uuid(), new TreeSet<>(List.of(OwnTags.DIVERGED)), new TreeSet<>()));
      warnings.add("%s differs from the backup and is marked as diverged".formatted(whole.name()));
    }
    var begun = begun().orElse(null);
    var called = begun == null ? name : begun.name();
    if (begun != null) {
      long fetched = begun.readOnly() ? 0 : fetchAll(begun.uuid(), chunks, true, progress);
      if (completeOrDelete(begun.uuid(), chunks, applier, progress)) {
        return new Copied(begun.uuid(), called, fetched, Optional.empty(), false, warnings);
      }
      warnings.add(
          "the incomplete copy %s had been modified, so the copy started over".formatted(called));
    } else {
      room.check(extents(chunks));
    }
    var volume = applier.complete(target, beginning(called)).volumes().getFirst();
    long fetched = fetchAll(volume, chunks, false, progress);
    if (!completeOrDelete(volume, chunks, applier, progress)) {
      throw new CommandFailed(
          ("the data written to %s differs from the backup in %s; check the target's disks,"
              + " then retry")
              .formatted(target.name(), bucket.name()));
    }
    return new Copied(volume, called, fetched, Optional.empty(), false, warnings);
  }

  /// Returns whether the copy equals the backup, and so was completed.
  private boolean completeOrDelete(
      String volume, List<Chunk> chunks, SnapshotCopier.Applier applier, ProgressMonitor progress)
      throws StorageFailure {
    applier.complete(target, new Change.SealCopy(volume));
    boolean equal = matches(volume, chunks, progress);
    applier.complete(target, equal ? new Change.CompleteCopy(volume) : new Change.Purge(volume));
    return equal;
  }

  /// Whether a snapshot holds these chunks, and zeroes everywhere else.
  private boolean matches(String snapshot, List<Chunk> chunks, ProgressMonitor progress)
      throws StorageFailure {
    var mapped = target.delta(snapshot, null).inWholeSectors(Long.MAX_VALUE).written();
    long done = 0;
    for (var batch : Chunk.batches(chunks)) {
      if (progress.isCancelled()) {
        throw new StorageFailure.Cancelled(
            "the copy was interrupted; the next attempt resumes it");
      }
      if (!missing(snapshot, batch, false).isEmpty()) {
        return false;
      }
      done += Extent.sum(extents(batch));
      progress.report("verify", done, manifest.dataBytes());
    }
    return ZeroCheck.readsAsZeroes(target, snapshot, Extent.subtract(mapped, extents(chunks)));
  }

  /// Returns the bytes that were fetched.
  private long fetchAll(String volume, List<Chunk> chunks, boolean resumes, ProgressMonitor progress)
      throws StorageFailure {
    long fetched = 0;
    long done = 0;
    try (var requests = new Requests(progress)) {
      for (var batch : Chunk.batches(chunks)) {
        requests.checkNotStopped();
        var missing = resumes ? missing(volume, batch, true) : batch;
        done += Extent.sum(extents(batch));
        if (!missing.isEmpty()) {
          fetched += fetch(volume, missing, requests, progress, done);
        }
        progress.report("copy", done, manifest.dataBytes());
      }
    }
    return fetched;
  }

  /// An incomplete copy without a base. One with a base may have data where this backup has holes.
  private Optional<Volume> begun() {
    return present.stream()
        .filter(one -> OwnTags.isArriving(one.tags()) && OwnTags.arrivingOnIn(one.tags()).isEmpty())
        .findFirst();
  }

  /// The sector sizes of the backup and of the target pool.
  ///
  /// @throws StorageFailure if the target cannot be queried
  public SectorSizes sectorSizes() throws StorageFailure {
    return new SectorSizes(manifest.sectorBytes(), target.sectorBytes(pool.uuid()));
  }

  private Change.BeginCopy beginning(String name) throws StorageFailure {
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
                    OwnTags.copiedFrom("s3", manifest.volume()),
                    OwnTags.content(manifest.index()))));
  }

  private List<Chunk> missing(String volume, List<Chunk> batch, boolean writable)
      throws StorageFailure {
    var missing = new ArrayList<Chunk>();
    try (var parts = target.open(volume, extents(batch), writable)) {
      long position = 0;
      for (var chunk : batch) {
        var content = new byte[chunk.lengthBytes(manifest.sizeBytes())];
        parts.read(position, content.length).get(content);
        position += content.length;
        if (!Sha256.hex(content).equals(chunk.sum())) {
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
      String volume, List<Chunk> chunks, Requests requests, ProgressMonitor progress, long doneBytes)
      throws StorageFailure {
    var extents = extents(chunks);
    room.checkNow(extents);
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
      requests.finish();

      return position;
    }
  }

  private List<Extent> extents(List<Chunk> chunks) {
    long size = manifest.sizeBytes();
    return Extent.tidy(
        chunks.stream().flatMap(chunk -> chunk.extents(size).stream()).toList(), size);
  }
}
