package io.lumeo.agent.monitoring;

import io.lumeo.agent.ManagedHost;
import io.lumeo.block.StorageException;
import io.lumeo.forecasts.DiskCounters;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.iostat.IoSample;
import io.lumeo.storage.iostat.IoSource;
import io.lumeo.storage.iostat.JobIoMeter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Reads all I/O counters of a host: its system's, the kernel's, and those of this process's jobs.
/// Thread-safe.
public final class IoSampler {
  private final DiskCounterSource kernel;

  /// Creates a sampler that reads the kernel's counters from `/proc/diskstats`.
  public IoSampler() {
    this(new DiskStatsReader());
  }

  IoSampler(DiskCounterSource kernel) {
    this.kernel = kernel;
  }

  /// Reads the counters.
  ///
  /// @throws StorageException if the host does not answer
  public IoSample read(ManagedHost host, Inventory inventory) throws StorageException {
    return ofKernel(kernel.read(host, inventory.takenAt()), inventory)
        .plus(host.system().monitoring().ioCounters(inventory))
        .plus(JobIoMeter.running());
  }

  private static IoSample ofKernel(Map<String, DiskCounters> devices, Inventory inventory) {
    if (devices.isEmpty()) {
      return IoSample.EMPTY;
    }
    var sources = new ArrayList<IoSource>();
    var notes =
        new ArrayList<>(List.of("the kernel has no percentiles, and counts flushes as writes"));
    devices.forEach((key, counters) -> {
      if (!key.startsWith("/")) {
        var kind = inventory.pool(key).isPresent() ? IoSource.Kind.POOL : IoSource.Kind.VOLUME;
        sources.add(new IoSource(kind, key, "", "", counters.toIoCounters()));
      }
    });
    for (var disk : inventory.devices()) {
      var counters = devices.get(disk.path());
      if (counters == null) {
        notes.add("the kernel has no counters under the name " + disk.path());
      } else {
        sources.add(
            new IoSource(
                IoSource.Kind.DISK, disk.pool(), disk.path(), "", counters.toIoCounters()));
      }
    }
    return new IoSample(sources, notes, 0);
  }
}
