package io.lumeo.buckets;

import io.lumeo.copies.Copied;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.TargetSpace;
import io.lumeo.storage.Change;
import io.lumeo.storage.Extent;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Progress;
import io.lumeo.storage.RunDigest;
import io.lumeo.storage.Sha256;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.CommandFailed;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/// Brings a copy from a bucket into a pool of any storage system, as a read-only snapshot. For one
/// thread.
///
/// Each chunk is checked against its name, and each batch against the sum of what the target reads
/// from its disk. Until all has arrived it is no snapshot, and the next attempt fetches only the
/// chunks that are not in it. The bucket is only read.
public final class SnapshotDownload {
  private final Bucket bucket;
  private final Manifest manifest;
  private final StorageSystem target;
  private final Pool pool;
  private final TargetSpace room;

  /// What the pool has of this snapshot: itself, a copy, or the beginning of one.
  private final List<Volume> present;

  /// @param inventory of the target
  /// @param pool that is to hold the snapshot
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
            // Anybody who can write to the bucket can give a copy the uuid of another.
            .filter(one -> OwnTags.contentIn(one.tags()).orElse(index).equals(index))
            .toList();
  }

  /// The snapshot or a whole copy of it, if the pool has one: nothing is to be done then.
  public Optional<Volume> there() {
    return present.stream()
        .filter(one -> one.readOnly() && !OwnTags.isArriving(one.tags()))
        .findFirst();
  }

  /// Refuses what [#copy] would refuse at its beginning. Nothing is changed.
  public void rehearse(String name) throws StorageFailure {
    var chunks = bucket.chunks(manifest);
    if (begun().isEmpty()) {
      room.check(extents(chunks));
      var _ = target.plan(beginning(name));
    }
  }

  /// Makes the snapshot, or as much of it as is not there yet.
  ///
  /// @param name what it is to be called, unless it was begun under another
  /// @throws StorageFailure.OutOfSpace before the pool is full
  public Copied copy(String name, SnapshotCopier.Applier applier, Progress progress)
      throws StorageFailure {
    var whole = there();
    if (whole.isPresent()) {
      return new Copied(whole.get().uuid(), whole.get().name(), 0, Optional.empty(), true);
    }
    var chunks = bucket.chunks(manifest);
    var begun = begun();
    if (begun.isEmpty()) {
      room.check(extents(chunks));
    }
    var volume =
        begun.isPresent()
            ? begun.get().uuid()
            : applier.complete(target, beginning(name)).volumes().getFirst();
    long fetched = 0;
    long done = 0;
    try (var requests = new Requests(progress)) {
      for (var batch : Chunk.batches(chunks)) {
        requests.checkNotStopped();
        var missing = begun.isPresent() ? missing(volume, batch) : batch;
        done += Extent.sum(extents(batch));
        if (!missing.isEmpty()) {
          fetched += fetch(volume, missing, requests, progress, done);
        }
        progress.report("copy", done, manifest.dataBytes());
      }
    }
    applier.complete(target, new Change.CompleteCopy(volume));
    return new Copied(
        volume, begun.map(Volume::name).orElse(name), fetched, Optional.empty(), false);
  }

  /// One that began as another snapshot's copy has data where this one has holes.
  private Optional<Volume> begun() {
    return present.stream()
        .filter(one -> OwnTags.isArriving(one.tags()) && OwnTags.arrivingOnIn(one.tags()).isEmpty())
        .findFirst();
  }

  private Change.BeginCopy beginning(String name) {
    return new Change.BeginCopy(
        pool.uuid(),
        name,
        manifest.sizeBytes(),
        null,
        manifest.snapshotUuid(),
        manifest.volumeUuid(),
        manifest.takenAt(),
        new TreeSet<>(
            List.of(
                OwnTags.copiedFrom("s3", manifest.volume()), OwnTags.content(manifest.index()))));
  }

  private List<Chunk> missing(String volume, List<Chunk> batch) throws StorageFailure {
    var missing = new ArrayList<Chunk>();
    try (var parts = target.open(volume, extents(batch), true)) {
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
      String volume, List<Chunk> chunks, Requests requests, Progress progress, long doneBytes)
      throws StorageFailure {
    var extents = extents(chunks);
    room.checkNow(extents);
    try (var parts = target.open(volume, extents, true)) {
      var digest = new RunDigest();
      long position = 0;
      for (var chunk : chunks) {
        long at = position;
        requests.submit(() -> {
          var content = ByteBuffer.wrap(bucket.content(chunk, manifest));
          return () -> {
            progress.report("copy", doneBytes - parts.sizeBytes() + at, manifest.dataBytes());
            digest.add(content);
            parts.write(at, content);
          };
        });
        position += chunk.lengthBytes(manifest.sizeBytes());
      }
      requests.finish();
      if (!Arrays.equals(digest.end(), parts.digest())) {
        throw new CommandFailed(
            "what has arrived on %s is not what was read from %s; look at its disks, then copy again"
                .formatted(target.name(), bucket.name()));
      }
      return position;
    }
  }

  private List<Extent> extents(List<Chunk> chunks) {
    long size = manifest.sizeBytes();
    return Extent.tidy(
        chunks.stream().flatMap(chunk -> chunk.extents(size).stream()).toList(), size);
  }
}
