package io.lumeo.service.monitoring;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.monitoring.IoSampler;
import io.lumeo.block.StorageException;
import io.lumeo.service.ObservedSystem;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.iostat.IoSample;
import io.lumeo.storage.iostat.IoSource;
import io.lumeo.storage.iostat.IoStatCalculator;
import io.lumeo.storage.iostat.IoStatReport;
import io.lumeo.storage.iostat.IoStatRow;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Measures the I/O of one system over consecutive intervals. For one thread.
public final class IoStatService {
  /// How long a renamed volume may keep its old name, and a deleted one its row.
  private static final Duration INVENTORY_LIFETIME = Duration.ofSeconds(30);

  private final ServiceContext context;
  private final ObservedSystem system;
  private final IoSampler sampler = new IoSampler();
  private @Nullable Reading last;

  /// The UUIDs of the volumes to report; empty for all.
  private final Set<String> selected = new HashSet<>();

  /// @param nanos when the counters were read, by the monotonic clock
  /// @param inventoryNanos the same for the inventory
  private record Reading(
      ManagedHost host, IoSample sample, long nanos, Inventory inventory, long inventoryNanos) {}

  /// Finds a system, without reading its counters yet.
  ///
  /// @param system the SYSTEM of an address; empty for the default system
  /// @throws IOException if the system does not exist, or the configuration is invalid
  public IoStatService(ServiceContext context, String system) throws IOException {
    this.context = context;
    this.system = context.observer().locateAsPolled(system);
  }

  /// Restricts the volume rows of [#next] to this volume or snapshot, and others that are selected.
  /// The rows of pools, disks and jobs stay as they are.
  ///
  /// @throws IOException if the name is unknown or ambiguous, or if a server has not polled the
  ///   system yet
  public void selectVolume(String name) throws IOException {
    selected.add(system.names(system.lastInventory()).volumeOrSnapshot(name).uuid());
  }

  /// Returns the I/O between the last two polls of the agent in this process, unless there is none
  /// or the polls have stopped.
  public Optional<IoStatReport> lastPolled() {
    return system.polledIoStats().filter(report -> report.isCurrent(context.now()));
  }

  /// Waits for the end of the next interval, and returns its I/O. The first interval begins with
  /// this call, and each later one where the previous one ended. After the first reading, a system
  /// that does not answer yields a report without figures, which says why.
  ///
  /// @param interval is extended if the system refreshes its counters less often
  /// @throws StorageException if the first reading fails, or the thread is interrupted
  public IoStatReport next(Duration interval) throws IOException {
    var earlier = last == null ? first() : last;
    var refresh = Duration.ofSeconds(earlier.sample().refreshSeconds());
    awaitEnd(earlier, refresh.compareTo(interval) > 0 ? refresh : interval);
    var later = following(earlier);
    last = later;
    var report =
        IoStatCalculator.between(
            earlier.sample(),
            later.sample(),
            Duration.ofNanos(later.nanos() - earlier.nanos()),
            later.inventory(),
            context.now());
    return report.withRows(report.rows().stream().filter(this::isSelected).toList());
  }

  private boolean isSelected(IoStatRow row) {
    return row.kind() != IoSource.Kind.VOLUME
        || selected.isEmpty()
        || selected.contains(row.uuid());
  }

  private Reading first() throws IOException {
    var host = system.configured().setup();
    var inventory = system.lastInventory();
    var sample = sampler.read(host, inventory);
    long now = context.time().nanos();
    return new Reading(host, sample, now, inventory, now);
  }

  /// Counters that were read are kept even if no new inventory can be.
  private Reading following(Reading earlier) throws IOException {
    var sample = IoSample.EMPTY;
    long now = context.time().nanos();
    try {
      sample = sampler.read(earlier.host(), earlier.inventory());
      now = context.time().nanos();
      if (now - earlier.inventoryNanos() > INVENTORY_LIFETIME.toNanos()
          || !volumes(earlier.sample()).containsAll(volumes(sample))) {
        return new Reading(earlier.host(), sample, now, system.lastInventory(), now);
      }
    } catch (StorageException.Cancelled stopped) {
      throw stopped;
    } catch (StorageException e) {
      sample = sample.plus(IoSample.missing(String.valueOf(e.getMessage())));
    }
    return new Reading(earlier.host(), sample, now, earlier.inventory(), earlier.inventoryNanos());
  }

  private static Set<String> volumes(IoSample sample) {
    return sample.sources().stream()
        .filter(source -> source.kind() == IoSource.Kind.VOLUME)
        .map(IoSource::uuid)
        .collect(Collectors.toSet());
  }

  private void awaitEnd(Reading start, Duration interval) throws StorageException {
    try {
      context.time().newWakeup().await(interval.minusNanos(context.time().nanos() - start.nanos()));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new StorageException.Cancelled("the measurement was interrupted");
    }
  }
}
