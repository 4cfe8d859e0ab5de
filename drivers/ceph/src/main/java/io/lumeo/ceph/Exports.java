package io.lumeo.ceph;

import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeRange;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// Caches open `rbd export-diff` streams. A copy requests a delta and then opens it batch by batch;
/// all batches are read from one export of that delta. Thread-safe.
final class Exports {
  /// How long a stream waits for the next batch.
  private static final Duration BETWEEN_BATCHES = Duration.ofMinutes(10);

  /// Above this count, the least recently used delta without an idle stream is evicted.
  static final int REMEMBERED = 64;

  private final CephClient client;

  /// Keyed by snapshot uuid, in access order.
  private final Map<String, Asked> deltas = new LinkedHashMap<>(16, 0.75f, true);

  private final Map<String, Waiting> waiting = new ConcurrentHashMap<>();

  private record Asked(Diffs.Range range, List<VolumeRange> written) {}

  /// One idle period of a stream. Its identity keeps an old timer from closing the stream in a
  /// later period.
  private static final class Waiting {
    final DiffStream stream;

    Waiting(DiffStream stream) {
      this.stream = stream;
    }
  }

  Exports(CephClient client) {
    this.client = client;
  }

  synchronized void remember(Item snapshot, Diffs.Range range, SnapshotDelta delta) {
    deltas.put(snapshot.uuid(), new Asked(range, delta.written()));
    if (deltas.size() > REMEMBERED) {
      deltas.keySet().stream()
          .filter(uuid -> !waiting.containsKey(uuid))
          .findFirst()
          .ifPresent(deltas::remove);
    }
  }

  /// The smallest known range that has all of these parts.
  synchronized Diffs.Range rangeFor(Item item, List<VolumeRange> parts) throws StorageSystemException {
    var asked = deltas.get(item.uuid());
    boolean fits =
        asked != null
            && asked.range().spec().equals(item.spec())
            && item.image().snapshots().stream()
                .anyMatch(older ->
                    older.id() == asked.range().sinceId()
                        && older.name().equals(asked.range().since()))
            && VolumeRange.subtract(parts, asked.written()).isEmpty();
    return fits ? Objects.requireNonNull(asked).range() : Diffs.range(item, null);
  }

  /// Returns a stream that can read that offset. The caller closes or releases it.
  DiffStream take(Item item, Diffs.Range range, long offset) throws StorageSystemException {
    var left = waiting.remove(item.uuid());
    if (left != null) {
      if (left.stream.reaches(range, offset)) {
        return left.stream;
      }
      left.stream.close();
    }
    return new DiffStream(client, range);
  }

  /// Keeps the stream open for a while if the snapshot's delta continues after `end`.
  synchronized void giveBack(Item item, DiffStream stream, long end) {
    var asked = deltas.get(item.uuid());
    var wait = new Waiting(stream);
    if (asked == null
        || asked.written().isEmpty()
        || asked.written().getLast().end() <= end
        || waiting.putIfAbsent(item.uuid(), wait) != null) {
      stream.close();
      return;
    }
    CompletableFuture.delayedExecutor(BETWEEN_BATCHES.toSeconds(), TimeUnit.SECONDS)
        .execute(() -> {
          if (waiting.remove(item.uuid(), wait)) {
            stream.close();
          }
        });
  }
}
