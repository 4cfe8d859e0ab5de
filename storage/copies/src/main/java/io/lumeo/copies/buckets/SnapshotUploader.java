package io.lumeo.copies.buckets;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.copies.SectorSizes;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.CommandFailed;
import io.lumeo.storage.StorageSystemException.Refused;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.health.HealthStatus;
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
/// Only chunks that the bucket lacks or has [marked as damaged][DamagedObjectTracker] are sent,
/// which also resumes an interrupted backup. If the system still has a snapshot that was backed up
/// there, only the slots that differ from it are read. The source is not modified.
public final class SnapshotUploader {
  private static final byte[] ZEROES = new byte[BackupChunk.BLOCK_BYTES];

  private final StorageSystem source;
  private final Inventory inventory;
  private final Volume snapshot;
  private final BackupRepository bucket;

  /// The result of an upload.
  ///
  /// @param readBytes read from the snapshot
  /// @param sentBytes chunk data sent to the bucket
  public record UploadResult(SnapshotBackup backup, long readBytes, long sentBytes) {}

  /// The work of one upload.
  ///
  /// @param reused chunks reused from an earlier backup
  /// @param toRead the blocks to read, by slot
  private record UploadPlan(List<BackupChunk> reused, NavigableMap<Long, Long> toRead) {}

  /// @param inventory the source's inventory, which contains the snapshot
  /// @throws Refused if it is not a complete, read-only snapshot
  public SnapshotUploader(
      StorageSystem source, Inventory inventory, Volume snapshot, BackupRepository bucket)
      throws Refused {
    SnapshotCopier.checkImmutable(inventory, snapshot);
    this.source = source;
    this.inventory = inventory;
    this.snapshot = snapshot;
    this.bucket = bucket;
  }

  /// Computes the bytes that would be read, an upper bound for the bytes sent, without changing
  /// anything.
  ///
  /// @throws StorageSystemException if the snapshot is too large, or the source or bucket cannot be
  ///   queried
  public long dryRun() throws StorageSystemException {
    return bytes(plan(intactChunks(bucket.damageMarkers().list())));
  }

  /// Creates the backup.
  ///
  /// @param name the snapshot name to record in the backup
  /// @throws StorageSystemException.Busy if a deletion is running in the bucket
  public UploadResult upload(String name, ProgressMonitor progress) throws StorageSystemException {
    try (var lock = bucket.lock(BackupRepositoryLock.Kind.COPY);
        var requests = new ObjectRequestPipeline(progress)) {
      var damaged = bucket.damageMarkers().list();
      var stored = intactChunks(damaged);
      var sender = new ChunkSender(lock, requests, progress, stored, plan(stored));
      var index = sender.sendAll();
      var chunks = sender.chunks.values();
      var manifest = manifest(name, chunks, index);
      lock.renew();
      var backup = bucket.putManifest(manifest);
      lock.renew(); // confirms that no deletion started before the manifest was written
      if (!stored.keySet().containsAll(damaged)) {
        repairOtherBackups(sender);
      }
      for (var checksum : damaged) {
        if (stored.containsKey(checksum)) {
          bucket.damageMarkers().clear(checksum);
        }
      }
      return new UploadResult(backup, sender.readBytes, sender.sentBytes);
    }
  }

  private Map<String, Long> intactChunks(Set<String> damaged) throws StorageSystemException {
    var stored = bucket.storedChunks();
    stored.keySet().removeAll(damaged);
    return stored;
  }

  /// Sends the damaged chunks that only other snapshots of the volume have, and counts them in
  /// `main`.
  private void repairOtherBackups(ChunkSender main) throws StorageSystemException {
    for (var backup : bucket.contents().backups()) {
      var manifest = backup.manifest();
      var other =
          inventory
              .volume(manifest.snapshotUuid())
              .filter(candidate ->
                  isBase(candidate, manifest)
                      && candidate.health().state() != HealthStatus.State.INVALID);
      if (other.isPresent() && !isIntact(manifest, main.stored)) {
        var upload = new SnapshotUploader(source, inventory, other.get(), bucket);
        var sender =
            upload
            .new ChunkSender(
                main.lock, main.requests, main.progress, main.stored, upload.plan(main.stored));
        sender.sendAll();
        main.readBytes += sender.readBytes;
        main.sentBytes += sender.sentBytes;
      }
    }
  }

  private boolean isIntact(SnapshotBackupManifest backup, Map<String, Long> stored)
      throws StorageSystemException {
    try {
      return bucket.chunks(backup).stream().allMatch(chunk -> stored.containsKey(chunk.checksum()));
    } catch (StorageSystemException.Damaged _) {
      return false; // its index is damaged
    }
  }

  private UploadPlan plan(Map<String, Long> stored) throws StorageSystemException {
    var mapped = source.delta(snapshot.uuid(), null).written();
    var toRead = BackupChunk.blocksOf(VolumeRange.normalize(mapped, snapshot.sizeBytes()));
    if (toRead.size() > ChunkIndexCodec.MAX_CHUNKS) {
      throw new Refused(
          ("%s is too large for a bucket: it has data in more than %d regions of 4 MiB;"
                  + " copy it to a pool instead")
              .formatted(inventory.nameOf(snapshot), ChunkIndexCodec.MAX_CHUNKS));
    }
    var base = base();
    if (base.isEmpty()) {
      return new UploadPlan(List.of(), toRead);
    }
    List<BackupChunk> earlier;
    try {
      earlier = bucket.chunks(base.get());
    } catch (CommandFailed _) {
      // Without the base's index, fall back to reading everything.
      return new UploadPlan(List.of(), toRead);
    }
    var changed = changedSince(base.get(), toRead.navigableKeySet());
    // The base may have been written to or trimmed since it was uploaded.
    var uploaded =
        earlier.stream().flatMap(chunk -> chunk.extents(base.get().sizeBytes()).stream()).toList();
    var unverified =
        VolumeRange.subtract(
            VolumeRange.union(mapped, uploaded),
            source.unmodifiedExtents(base.get().snapshotUuid()));
    changed.addAll(BackupChunk.blocksOf(unverified).keySet());
    var reused = new ArrayList<BackupChunk>();
    for (var chunk : earlier) {
      long length = chunk.lengthBytes(snapshot.sizeBytes());
      if (stored.getOrDefault(chunk.checksum(), -1L) != length) {
        changed.add(chunk.slot());
      } else if (!changed.contains(chunk.slot()) && toRead.containsKey(chunk.slot())) {
        reused.add(chunk);
      }
    }
    toRead.keySet().retainAll(changed);
    return new UploadPlan(reused, toRead);
  }

  /// The backup closest in time whose snapshot still exists. Never this snapshot's own backup: no
  /// delta would show that it was made writable and modified since.
  private Optional<SnapshotBackupManifest> base() throws StorageSystemException {
    var takenAt = SnapshotCopier.takenAt(snapshot);
    return bucket.contents().backups().stream()
        .map(SnapshotBackup::manifest)
        .filter(backup ->
            inventory
                .volume(backup.snapshotUuid())
                .filter(candidate -> isBase(candidate, backup))
                .isPresent())
        .filter(backup -> !backup.snapshotUuid().equals(snapshot.uuid()))
        .min(Comparator.comparing(backup -> Duration.between(backup.takenAt(), takenAt).abs()));
  }

  private boolean isBase(Volume candidate, SnapshotBackupManifest backup) {
    return candidate.isSnapshot()
        && candidate.readOnly()
        && candidate.pool().equals(snapshot.pool())
        && SnapshotCopier.originOf(candidate).equals(SnapshotCopier.originOf(snapshot))
        && candidate.sizeBytes() == backup.sizeBytes()
        && candidate.sizeBytes() <= snapshot.sizeBytes();
  }

  /// The slots that may differ, including all from the last slot of a smaller base onward.
  private Set<Long> changedSince(SnapshotBackupManifest base, NavigableSet<Long> mapped)
      throws StorageSystemException {
    var changed = new HashSet<Long>();

    var delta = source.delta(snapshot.uuid(), base.snapshotUuid());
    changed.addAll(BackupChunk.blocksOf(delta.written()).keySet());
    changed.addAll(BackupChunk.blocksOf(delta.emptied()).keySet());
    if (base.sizeBytes() < snapshot.sizeBytes()) {
      changed.addAll(mapped.tailSet(base.sizeBytes() / BackupChunk.SLOT_BYTES));
    }
    return changed;
  }

  private long bytes(UploadPlan plan) {
    return plan.toRead().entrySet().stream()
        .mapToLong(slot -> VolumeRange.totalBytes(extents(slot)))
        .sum();
  }

  private List<VolumeRange> extents(Map.Entry<Long, Long> slot) {
    return BackupChunk.extents(slot.getKey(), slot.getValue(), snapshot.sizeBytes());
  }

  private SnapshotBackupManifest manifest(String name, Collection<BackupChunk> chunks, String index)
      throws StorageSystemException {
    var origin = SnapshotCopier.originOf(snapshot);
    var volume = SnapshotCopier.volumeName(inventory, snapshot);
    return new SnapshotBackupManifest(
        SnapshotBackupManifest.FORMAT,
        SnapshotBackupManifest.sanitizeName(volume),
        origin,
        SnapshotBackupManifest.sanitizeName(name),
        snapshot.uuid(),
        SnapshotCopier.takenAt(snapshot),
        snapshot.sizeBytes(),
        SectorSizes.ofContent(source, snapshot),
        chunks.stream().mapToLong(chunk -> chunk.lengthBytes(snapshot.sizeBytes())).sum(),
        chunks.size(),
        index);
  }

  /// Reads slots, and sends the chunks that are new.
  private final class ChunkSender {
    private final BackupRepositoryLock lock;
    private final ObjectRequestPipeline requests;
    private final ProgressMonitor progress;
    private final Map<String, Long> stored;
    private final UploadPlan plan;
    private final long totalBytes;
    private final SortedMap<Long, BackupChunk> chunks = new TreeMap<>();
    private long readBytes;
    private long sentBytes;

    ChunkSender(
        BackupRepositoryLock lock,
        ObjectRequestPipeline requests,
        ProgressMonitor progress,
        Map<String, Long> stored,
        UploadPlan plan) {
      this.lock = lock;
      this.requests = requests;
      this.progress = progress;
      this.stored = stored;
      this.plan = plan;
      totalBytes = bytes(plan);
      plan.reused().forEach(chunk -> chunks.put(chunk.slot(), chunk));
    }

    /// Sends the chunks and then their index, and returns the checksum of the index.
    String sendAll() throws StorageSystemException {
      for (var batch : BackupChunk.batches(plan.toRead().entrySet())) {
        send(batch);
      }
      requests.awaitAll();
      var index = ChunkIndexCodec.encode(chunks.values());
      var checksum = Sha256.hex(index);
      bucket.putChunk(checksum, index);
      stored.put(checksum, (long) index.length);
      return checksum;
    }

    private void send(List<Map.Entry<Long, Long>> slots) throws StorageSystemException {
      var extents = slots.stream().flatMap(slot -> extents(slot).stream()).toList();
      try (var parts =
          source.open(
              snapshot.uuid(), VolumeRange.normalize(extents, snapshot.sizeBytes()), false)) {
        long position = 0;
        for (var slot : slots) {
          requests.checkNotCancelled();
          lock.renewIfDue();
          int length = (int) VolumeRange.totalBytes(extents(slot));
          send(slot.getKey(), slot.getValue(), parts.read(position, length));
          position += length;
          readBytes += length;
          progress.report("copy", readBytes, totalBytes);
        }
      }
    }

    /// @param read the content of the `mapped` blocks
    private void send(long slot, long mapped, ByteBuffer read) throws StorageSystemException {
      var packed = new byte[read.remaining()];
      int length = 0;
      long blocks = 0;
      for (long rest = mapped; rest != 0; rest &= rest - 1) {
        int blockBytes = Math.min(BackupChunk.BLOCK_BYTES, read.remaining());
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
      var checksum = Sha256.hex(content);
      chunks.put(slot, new BackupChunk(slot, blocks, checksum));
      if (stored.getOrDefault(checksum, -1L) != length) {
        stored.put(checksum, (long) length);
        requests.submit(() -> {
          bucket.putChunk(checksum, content);
          return () -> sentBytes += content.length;
        });
      }
    }
  }
}
