package io.lumeo.agent.watch;

import io.lumeo.agent.PeriodicJob;
import io.lumeo.agent.PollResult;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/// Measures the exclusive space of snapshots four times a day. That can take minutes, so it runs on
/// its own thread, one pool at a time.
final class SnapshotSpaceRound implements PeriodicJob, AutoCloseable {
  private static final Duration EVERY = Duration.ofHours(6);
  private static final Duration SOON = Duration.ofMinutes(10);

  private final Monitors monitors;
  private final SnapshotSpaces spaces;
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Thread.ofVirtual().name("snapshot-space").factory());
  private final Map<String, Instant> begunAt = new HashMap<>();

  SnapshotSpaceRound(Monitors monitors, SnapshotSpaces spaces) {
    this.monitors = monitors;
    this.spaces = spaces;
  }

  @Override
  public String name() {
    return "snapshot space";
  }

  @Override
  public Instant perform(Instant now) {
    for (var host : monitors.watched()) {
      if (host.look() instanceof PollResult.Seen seen) {
        for (var pool : seen.inventory().pools()) {
          if (hasThinSnapshots(seen.inventory(), pool) && isDue(pool, now)) {
            begunAt.put(pool.uuid(), now);
            thread.execute(() -> read(seen, pool));
          }
        }
      }
    }
    return now.plus(SOON);
  }

  private static boolean hasThinSnapshots(Inventory inventory, Pool pool) {
    return inventory.volumes().stream()
        .anyMatch(volume ->
            volume.kind() == Volume.Kind.THIN_SNAPSHOT && volume.pool().equals(pool.uuid()));
  }

  private boolean isDue(Pool pool, Instant now) {
    var last = begunAt.get(pool.uuid());
    return last == null || last.isAfter(now) || !last.plus(EVERY).isAfter(now);
  }

  private void read(PollResult.Seen host, Pool pool) {
    try {
      var read = host.host().system().snapshotSpace(pool.uuid());
      spaces.keep(host.inventory().system(), pool.uuid(), read);
    } catch (StorageFailure e) {
      spaces.failed(host.inventory().system(), pool.uuid(), String.valueOf(e.getMessage()));
    }
  }

  /// Cancels a running measurement, which first releases the pool's metadata.
  @Override
  public void close() {
    thread.shutdownNow();
    thread.close();
  }
}
