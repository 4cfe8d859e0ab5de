package io.lumeo.agent.monitoring;

import io.lumeo.agent.BlockDeviceMapping;
import io.lumeo.agent.ManagedHost;
import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.forecasts.DiskCounters;
import io.lumeo.forecasts.DiskCounters.DeviceEntry;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/// Reads volume I/O counters from `/proc/diskstats`. The device mapping is refreshed only when the
/// devices or the inventory change, so a poll is one short command.
///
/// Thread-safe.
final class DiskStatsReader implements DiskCounterSource {
  private static final HostCommand STATISTICS =
      HostCommand.of("cat", "/proc/diskstats").withTimeout(Duration.ofSeconds(20));

  private final Map<String, Devices> known = new ConcurrentHashMap<>();

  /// @param numbers of all block devices that there were
  /// @param volumes number of a device → uuid
  private record Devices(Instant inventoryAt, Set<String> numbers, Map<String, String> volumes) {}

  @Override
  public Map<String, DiskCounters> read(ManagedHost host, Instant inventoryAt)
      throws StorageException {
    var devices = host.blockDevices();
    return devices.isEmpty() ? Map.of() : ofVolumes(host, devices.get().reader(), inventoryAt);
  }

  @Override
  public List<HostCommand> commands(ManagedHost host, boolean isFullInventory) {
    return host.blockDevices()
        .map(devices ->
            isFullInventory ? List.of(STATISTICS, devices.command()) : List.of(STATISTICS))
        .orElse(List.of());
  }

  private Map<String, DiskCounters> ofVolumes(
      ManagedHost host, BlockDeviceMapping.Reader reader, Instant inventoryAt)
      throws StorageException {
    var lines = statistics(host.commands());
    var numbers = lines.stream().map(DeviceEntry::device).collect(Collectors.toSet());
    var devices = known.get(host.name());
    if (devices == null
        || !devices.numbers().equals(numbers)
        || !devices.inventoryAt().equals(inventoryAt)) {
      devices = new Devices(inventoryAt, numbers, reader.read(host.commands()));
      known.put(host.name(), devices);
    }
    var counters = new HashMap<String, DiskCounters>();
    for (var line : lines) {
      counters.put(
          devices.volumes().getOrDefault(line.device(), "/dev/" + line.name()), line.counters());
    }
    return counters;
  }

  private static List<DeviceEntry> statistics(CommandRunner commands) throws StorageException {
    try {
      var result = commands.run(STATISTICS);
      if (!result.succeeded()) {
        throw new StorageException.CommandFailed(
            "%s on %s exited with status %d: %s"
                .formatted(STATISTICS, commands.host(), result.exitCode(), result.errorLine()));
      }
      return result.stdout().lines().map(DiskCounters::parseDiskstats).toList();
    } catch (HostCommandException e) {
      throw new StorageException.CommandFailed(String.valueOf(e.getMessage()), e);
    } catch (IllegalArgumentException e) {
      throw new StorageException.CommandFailed(
          "/proc/diskstats of %s is not as expected: %s".formatted(commands.host(), e.getMessage()),
          e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StorageException.Cancelled(
          "%s on %s was interrupted".formatted(STATISTICS, commands.host()));
    }
  }
}
