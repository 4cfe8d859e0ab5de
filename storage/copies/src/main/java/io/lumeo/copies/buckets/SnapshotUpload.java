package io.lumeo.copies.buckets;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.copies.SectorSizes;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.CommandFailed;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.Extent;
import io.lumeo.storage.health.Health;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/// Backs up one snapshot of any storage system to a bucket. Not thread-safe.
///
/// Only chunks that the bucket lacks or has [marked as damaged][DamageMarkers] are sent, which also
/// resumes an interrupted backup. If the system still has a snapshot that was backed up there, only
/// the slots that differ from it are read. The source is not modified.
public final class SnapshotUpload {
  private static final byte[] ZEROES = new byte[Chunk.BLOCK_BYTES];

  private final StorageSystem source;
  private final Inventory inventory;
  private final Volume snapshot;
  private final Bucket bucket;

  /// The result of an upload.
  ///
  /// @param readBytes read from the snapshot
  /// @param sentBytes chunk data sent to the bucket
  public record Uploaded(StoredCopy copy, long readBytes, long sentBytes) {}

  /// The work of one upload.
  ///
  /// @param kept chunks reused from an earlier backup
  /// @param unread the blocks to read, by slot
  private record Work(List<Chunk> kept, NavigableMap<Long, Long> unread) {}

  /// @param inventory the source's inventory, which contains the snapshot
  /// @throws Refused if it is not a complete, read-only snapshot
  public SnapshotUpload(StorageSystem source, Inventory inventory, Volume snapshot, Bucket bucket)
      throws Refused {
    SnapshotCopier.checkUnchanging(inventory, snapshot);
    this.source = source;
    this.inventory = inventory;
    this.snapshot = snapshot;
    this.bucket = bucket;
  }

  /// Computes the bytes that would be read, an upper bound for the bytes sent, without changing
  /// anything.
  ///
  /// @throws StorageFailure if the snapshot is too large, or the source or bucket cannot be queried
  public long rehearse() throws StorageFailure {
    return bytes(work(intactChunks(bucket.damage().list())));
  }

  /// Creates the backup.
  ///
  /// @param name the snapshot name to record in the backup
  /// @throws StorageFailure.Busy if a deletion is running in the bucket
  public Uploaded copy(String name, ProgressMonitor progress) throws StorageFailure {
    try (var lock = bucket.lock(BucketLock.Kind.COPY);
        var requests = new Requests(progress)) {
      var damaged = bucket.damage().list();
      var stored = intactChunks(damaged);
      var sender = new Sender(lock, requests, progress, stored, work(stored));
      var index = sender.sendAll();
      var chunks = sender.chunks.values();
      var manifest = manifest(name, chunks, index);
      lock.renew();
      var copy = bucket.putManifest(manifest);
      lock.renew(); // confirms that no deletion started before the manifest was written
      if (!stored.keySet().containsAll(damaged)) {
        repairOtherCopies(sender);
      }
      for (var checksum : damaged) {
        if (stored.containsKey(checksum)) {
          bucket.damage().clear(checksum);
        }
      }
      return new Uploaded(copy, sender.readBytes, sender.sentBytes);
    }
  }

  private Map<String, Long> intactChunks(Set<String> damaged) throws StorageFailure {
    var stored = bucket.storedChunks();
    stored.keySet().removeAll(damaged);
    return stored;
  }

  /// Sends the damaged chunks that only other snapshots of the volume have, and counts them in
  /// `main`.
  private void repairOtherCopies(Sender main) throws StorageFailure {
    for (var copy : bucket.contents().copies()) {
      var manifest = copy.manifest();
      var other =
          inventory
              .volume(manifest.snapshotUuid())
              .filter(was -> isBase(was, manifest) && was.health().state() != Health.State.INVALID);
      if (other.isPresent() && !isIntact(manifest, main.stored)) {
        var upload = new SnapshotUpload(source, inventory, other.get(), bucket);
        var sender =
            upload
            .new Sender(
                main.lock, main.requests, main.progress, main.stored, upload.work(main.stored));
        sender.sendAll();
        main.readBytes += sender.readBytes;
        main.sentBytes += sender.sentBytes;
      }
    }
  }

  private boolean isIntact(Manifest copy, Map<String, Long> stored) throws StorageFailure {
    try {
      return bucket.chunks(copy).stream().allMatch(chunk -> stored.containsKey(chunk.sum()));
    } catch (StorageFailure.Damaged _) {
      return false; // its index is damaged
    }
  }

  private Work work(Map<String, Long> stored) throws StorageFailure {
    var mapped = source.delta(snapshot.uuid(), null).written();
    var unread = Chunk.blocksOf(Extent.tidy(mapped, snapshot.sizeBytes()));
    if (unread.size() > ChunkIndex.MAX_CHUNKS) {
      throw new Refused(
          ("%s is too large for a bucket: it has data in more than %d slots of 4 MiB; copy"
              + " it to a pool")
              .formatted(inventory.nameOf(snapshot), ChunkIndex.MAX_CHUNKS));
    }
    var base = base();
    if (base.isEmpty()) {
      return new Work(List.of(), unread);
    }
    List<Chunk> earlier;
    try {
      earlier = bucket.chunks(base.get());
    } catch (CommandFailed _) {
      // Without the base's index, fall back to reading everything.
      return new Work(List.of(), unread);
    }
    var changed = changedSince(base.get(), unread.navigableKeySet());
    // The base may have been written to or trimmed since it was uploaded.
    var uploaded =
        earlier.stream().flatMap(chunk -> chunk.extents(base.get().sizeBytes()).stream()).toList();
    var unproven =
        Extent.subtract(
            Extent.union(mapped, uploaded), source.unmodifiedExtents(base.get().snapshotUuid()));
    changed.addAll(Chunk.blocksOf(unproven).keySet());
    var kept = new ArrayList<Chunk>();
    for (var chunk : earlier) {
      long length = chunk.lengthBytes(snapshot.sizeBytes());
      if (stored.getOrDefault(chunk.sum(), -1L) != length) {
        changed.add(chunk.slot());
      } else if (!changed.contains(chunk.slot()) && unread.containsKey(chunk.slot())) {
        kept.add(chunk);
      }
    }
    unread.keySet().retainAll(changed);
    return new Work(kept, unread);
  }

  /// The backup closest in time whose snapshot still exists. Never this snapshot's own backup: no
  /// delta would show that it was made writable and modified since.
  private Optional<Manifest> base() throws StorageFailure {
    var takenAt = SnapshotCopier.takenAt(snapshot);
    return bucket.contents().copies().stream()
        .map(StoredCopy::manifest)
        .filter(copy ->
            inventory.volume(copy.snapshotUuid()).filter(was -> isBase(was, copy)).isPresent())
        .filter(copy -> !copy.snapshotUuid().equals(snapshot.uuid()))
        .min(Comparator.comparing(copy -> Duration.between(copy.takenAt(), takenAt).abs()));
  }

  private boolean isBase(Volume was, Manifest copy) {
    return was.isSnapshot()
        && was.readOnly()
        && was.pool().equals(snapshot.pool())
        && SnapshotCopier.originOf(was).equals(SnapshotCopier.originOf(snapshot))
        && was.sizeBytes() == copy.sizeBytes()
        && was.sizeBytes() <= snapshot.sizeBytes();
  }

  /// The slots that may differ, including all from the last slot of a smaller base onward.
  private Set<Long> changedSince(Manifest base, NavigableSet<Long> mapped) throws StorageFailure {
    var changed = new HashSet<Long>();

    var delta = source.delta(snapshot.uuid(), base.snapshotUuid());
    changed.addAll(Chunk.blocksOf(delta.written()).keySet());
    changed.addAll(Chunk.blocksOf(delta.emptied()).keySet());
    if (base.sizeBytes() < snapshot.sizeBytes()) {
      changed.addAll(mapped.tailSet(base.sizeBytes() / Chunk.SLOT_BYTES));
    }
    return changed;
  }

  private long bytes(Work work) {
    return work.unread().entrySet().stream().mapToLong(slot -> Extent.sum(extents(slot))).sum();
  }

  private List<Extent> extents(Map.Entry<Long, Long> slot) {
    return Chunk.extents(slot.getKey(), slot.getValue(), snapshot.sizeBytes());
  }

  private Manifest manifest(String name, Collection<Chunk> chunks, String index)
      throws StorageFailure {
    var origin = SnapshotCopier.originOf(snapshot);
    var volume = SnapshotCopier.volumeName(inventory, snapshot);
    return new Manifest(
        Manifest.FORMAT,
        Manifest.safe(volume),
        origin,
        Manifest.safe(name),
        snapshot.uuid(),
        SnapshotCopier.takenAt(snapshot),
        snapshot.sizeBytes(),
        SectorSizes.ofContent(source, snapshot),
        chunks.stream().mapToLong(chunk -> chunk.lengthBytes(snapshot.sizeBytes())).sum(),
        chunks.size(),
        index);
  }

  /// Reads slots, and sends the chunks that are new.
  private final class Sender {
    private final BucketLock lock;
    private final Requests requests;
    private final ProgressMonitor progress;
    private final Map<String, Long> stored;
    private final Work work;
    private final long totalBytes;
    private final SortedMap<Long, Chunk> chunks = new TreeMap<>();
    private long readBytes;
    private long sentBytes;

    Sender(
        BucketLock lock,
        Requests requests,
        ProgressMonitor progress,
        Map<String, Long> stored,
        Work work) {
      this.lock = lock;
      this.requests = requests;
      this.progress = progress;
      this.stored = stored;
      this.work = work;
      totalBytes = bytes(work);
      work.kept().forEach(chunk -> chunks.put(chunk.slot(), chunk));
    }

    /// Sends the chunks and then their index, and returns the checksum of the index.
    String sendAll() throws StorageFailure {
      for (var batch : Chunk.batches(work.unread().entrySet())) {
        send(batch);
      }
      requests.finish();
      var index = ChunkIndex.encode(chunks.values());
      var checksum = Sha256.hex(index);
      bucket.putChunk(checksum, index);
      stored.put(checksum, (long) index.length);
      return checksum;
    }

    private void send(List<Map.Entry<Long, Long>> slots) throws StorageFailure {
      var extents = slots.stream().flatMap(slot -> extents(slot).stream()).toList();
      try (var parts =
          source.open(snapshot.uuid(), Extent.tidy(extents, snapshot.sizeBytes()), false)) {
        long position = 0;
        for (var slot : slots) {
          requests.checkNotStopped();
          lock.keep();
          int length = (int) Extent.sum(extents(slot));
          send(slot.getKey(), slot.getValue(), parts.read(position, length));
          position += length;
          readBytes += length;
          progress.report("copy", readBytes, totalBytes);
        }
      }
    }

    /// @param read the content of the `mapped` blocks
    private void send(long slot, long mapped, ByteBuffer read) throws StorageFailure {
      var packed = new byte[read.remaining()];
      int length = 0;
      long blocks = 0;
      for (long rest = mapped; rest != 0; rest &= rest - 1) {
        int blockBytes = Math.min(Chunk.BLOCK_BYTES, read.remaining());
        read.get(packed, length, blockBytes);
        if (!Arrays.equals(packed, length, length + blockBytes, ZEROES, 0, blockBytes)) {
          blocks |= Long.lowestOneBit(rest);
          length += blockBytes;
        }
      }
      if (blocks == 0) {
        return;
      }
      var content = length == packed.length ? packed : Arrays.copyOf(packed, length);
      var sum = Sha256.hex(content);
      chunks.put(slot, new Chunk(slot, blocks, sum));
      if (stored.getOrDefault(sum, -1L) != length) {
        stored.put(sum, (long) length);
        requests.submit(() -> {
          bucket.putChunk(sum, content);
          return () -> sentBytes += content.length;
        });
      }
    }
  }
}
