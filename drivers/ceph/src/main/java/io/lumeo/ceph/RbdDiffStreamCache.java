package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeRange;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Caches open `rbd export-diff` streams. A copy requests a delta and then opens it batch by batch;
/// all batches are read from one export of that delta. Thread-safe.
final class RbdDiffStreamCache {
  /// How long a stream waits for the next batch.
  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(10);

  /// Above this count, the least recently used delta without an idle stream is evicted.
  static final int MAX_DELTAS = 64;

  private final CephClient client;

  /// Keyed by snapshot uuid, in access order.
  private final Map<String, CachedDelta> deltas = new LinkedHashMap<>(16, 0.75f, true);

  private final Map<String, IdleStream> idleStreams = new ConcurrentHashMap<>();

  private record CachedDelta(RbdDiffCalculator.DiffRange range, List<VolumeRange> written) {
    boolean contains(List<VolumeRange> parts) {
      return VolumeRange.subtract(parts, written).isEmpty();
    }
  }

  /// One idle period of a stream. Its identity keeps an old timer from closing the stream in a
  /// later period.
  private static final class IdleStream {
    final RbdDiffReader stream;

    IdleStream(RbdDiffReader stream) {
      this.stream = stream;
    }
  }

  RbdDiffStreamCache(CephClient client) {
    this.client = client;
  }

  synchronized void recordDelta(
      RbdVolume snapshot, RbdDiffCalculator.DiffRange range, SnapshotDelta delta) {
    deltas.put(snapshot.uuid(), new CachedDelta(range, delta.written()));
    if (deltas.size() > MAX_DELTAS) {
      deltas.keySet().stream()
          .filter(uuid -> !idleStreams.containsKey(uuid))
          .findFirst()
          .ifPresent(deltas::remove);
    }
  }

  /// The smallest known range that has all of these parts: the last delta, its whole objects, or
  /// the entire image. A backup reads the surroundings of each change, which are in the same
  /// object.
  RbdDiffCalculator.DiffRange rangeFor(RbdVolume item, List<VolumeRange> parts)
      throws StorageException {
    var cached = incrementalDelta(item);
    if (cached != null && !cached.contains(parts) && !cached.range().wholeObjects()) {
      var wider = cached.range().inWholeObjects();
      var delta = new RbdDiffCalculator(client).diff(wider, item.sizeBytes());
      recordDelta(item, wider, delta);
      cached = new CachedDelta(wider, delta.written());
    }
    return cached != null && cached.contains(parts)
        ? cached.range()
        : RbdDiffCalculator.range(item, null);
  }

  /// The item's last delta, if its older snapshot still has the same name; or null.
  private synchronized @Nullable CachedDelta incrementalDelta(RbdVolume item)
      throws StorageException {
    var cached = deltas.get(item.uuid());
    boolean isCurrent =
        cached != null
            && cached.range().spec().equals(item.spec())
            && item.image().snapshots().stream()
                .anyMatch(older ->
                    older.id() == cached.range().sinceId()
                        && older.name().equals(cached.range().since()));
    return isCurrent ? cached : null;
  }

  /// Returns a stream that can read that offset. The caller closes or releases it.
  RbdDiffReader acquire(RbdVolume item, RbdDiffCalculator.DiffRange range, long offset)
      throws StorageException {
    var left = idleStreams.remove(item.uuid());
    if (left != null) {
      if (left.stream.canRead(range, offset)) {
        return left.stream;
      }
      left.stream.close();
    }
    return new RbdDiffReader(client, range);
  }

  /// Keeps the stream open for a while if the snapshot's delta continues after `end`.
  synchronized void release(RbdVolume item, RbdDiffReader stream, long end) {
    var cached = deltas.get(item.uuid());
    var wait = new IdleStream(stream);
    if (cached == null
        || cached.written().isEmpty()
        || cached.written().getLast().end() <= end
        || idleStreams.putIfAbsent(item.uuid(), wait) != null) {
      stream.close();
      return;
    }
    CompletableFuture.delayedExecutor(IDLE_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .execute(() -> {
          if (idleStreams.remove(item.uuid(), wait)) {
            stream.close();
          }
        });
  }
}
