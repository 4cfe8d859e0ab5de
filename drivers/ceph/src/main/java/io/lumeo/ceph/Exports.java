package io.lumeo.ceph;

import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.content.Delta;
import io.lumeo.storage.content.Extent;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// Chooses and keeps the streams that snapshots are read from. A copy asks for a delta and then
/// opens it batch by batch: all batches are read from one export of just that delta. Safe for use
/// by several threads.
final class Exports {
  /// How long a stream waits for the next batch.
  private static final Duration BETWEEN_BATCHES = Duration.ofMinutes(10);

  /// Beyond so many deltas, the one that was used longest ago and has no stream waiting is
  /// forgotten.
  static final int REMEMBERED = 64;

  private final CephClient client;

  /// By the uuids of snapshots, in the order of their use.
  private final Map<String, Asked> deltas = new LinkedHashMap<>(16, 0.75f, true);

  private final Map<String, Waiting> waiting = new ConcurrentHashMap<>();

  private record Asked(Diffs.Range range, List<Extent> written) {}

  /// Each wait is an object of its own, so that the end of one does not close a stream in its next.
  private static final class Waiting {
    final DiffStream stream;

    Waiting(DiffStream stream) {
      this.stream = stream;
    }
  }

  Exports(CephClient client) {
    this.client = client;
  }

  synchronized void remember(Item snapshot, Diffs.Range range, Delta delta) {
    deltas.put(snapshot.uuid(), new Asked(range, delta.written()));
    if (deltas.size() > REMEMBERED) {
      deltas.keySet().stream()
          .filter(uuid -> !waiting.containsKey(uuid))
          .findFirst()
          .ifPresent(deltas::remove);
    }
  }

  /// The smallest known range that has all of these parts.
  synchronized Diffs.Range rangeFor(Item item, List<Extent> parts) throws StorageFailure {
    var asked = deltas.get(item.uuid());
    boolean fits =
        asked != null
            && asked.range().spec().equals(item.spec())
            && item.image().snapshots().stream()
                .anyMatch(older ->
                    older.id() == asked.range().sinceId()
                        && older.name().equals(asked.range().since()))
            && Extent.subtract(parts, asked.written()).isEmpty();
    return fits ? Objects.requireNonNull(asked).range() : Diffs.range(item, null);
  }

  /// A stream from which that offset can be read. The caller closes it or gives it back.
  DiffStream take(Item item, Diffs.Range range, long offset) throws StorageFailure {
    var left = waiting.remove(item.uuid());
    if (left != null) {
      if (left.stream.reaches(range, offset)) {
        return left.stream;
      }
      left.stream.close();
    }
    return new DiffStream(client, range);
  }

  /// Keeps it for a while if the snapshot's delta goes on behind `end`.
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
