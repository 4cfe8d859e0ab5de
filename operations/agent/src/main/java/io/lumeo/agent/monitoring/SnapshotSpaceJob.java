package io.lumeo.agent.monitoring;

import io.lumeo.agent.ExclusiveSizeCache;
import io.lumeo.agent.PeriodicJob;
import io.lumeo.agent.PollResult;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Measures the exclusive space of snapshots and volumes four times a day. That can take minutes,
/// so it runs on its own thread, one pool at a time.
public final class SnapshotSpaceJob implements PeriodicJob, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(SnapshotSpaceJob.class.getName());
  private static final Duration INTERVAL = Duration.ofHours(6);
  private static final Duration CHECK_INTERVAL = Duration.ofMinutes(10);

  private final HostMonitorRegistry monitors;
  private final Supplier<Path> state;
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().daemon().name("snapshot-space").factory());
  private final Map<String, Instant> begunAt = new HashMap<>();

  public SnapshotSpaceJob(HostMonitorRegistry monitors, Supplier<Path> state) {
    this.state = state;
    this.monitors = monitors;
  }

  @Override
  public String name() {
    return "snapshot space";
  }

  @Override
  public Instant perform(Instant now) {
    for (var host : monitors.status()) {
      if (host.lastPoll() instanceof PollResult.Success seen) {
        for (var pool : seen.inventory().pools()) {
          var isDue = IntervalJob.isDue(begunAt.get(pool.uuid()), INTERVAL, now);
          if (pool.isThin() && pool.data().usedBytes() > 0 && isDue) {
            begunAt.put(pool.uuid(), now);
            thread.execute(() -> read(seen, pool, now));
          }
        }
      }
    }
    return now.plus(CHECK_INTERVAL);
  }

  private void read(PollResult.Success host, Pool pool, Instant now) {
    try {
      var snapshots = host.host().system().space().snapshotSpace(pool.uuid());
      var bytes = new HashMap<>(countVolumes(host, pool));
      var ending = new HashMap<String, Long>();
      for (var space : snapshots) {
        bytes.put(space.snapshot(), space.uniqueBytes());
        ending.put(space.snapshot(), space.oldestFirstBytes());
      }
      var counts =
          ExclusiveSizeCache.measureSnapshots(
              ExclusiveSizeCache.at(bytes, now),
              host.host().system(),
              host.inventory(),
              ProgressMonitor.none(),
              warning -> LOG.log(System.Logger.Level.DEBUG, warning));
      new ExclusiveSizeCache(counts, ending).write(state.get(), pool.uuid());
    } catch (IOException e) {
      // Lists and forecasts go on with the older count, and lists show its age.
      LOG.log(
          System.Logger.Level.DEBUG,
          "cannot measure the space usage of {0}: {1}",
          pool.name(),
          e.getMessage());
    }
  }

  private static Map<String, Long> countVolumes(PollResult.Success host, Pool pool)
      throws StorageException {
    var volumes =
        host.inventory().volumes().stream()
            .filter(volume -> volume.pool().equals(pool.uuid()) && !volume.isSnapshot())
            .map(Volume::uuid)
            .collect(Collectors.toSet());
    return host.host().system().space().exclusiveBytes(volumes, ProgressMonitor.none());
  }

  /// Cancels a running measurement, which first releases the pool's metadata.
  @Override
  public void close() {
    thread.shutdownNow();
    thread.close();
  }
}
