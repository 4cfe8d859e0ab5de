package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliHostOptions;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.service.environment.PoolPaths;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.tuning.BenchmarkLimits;
import io.lumeo.tuning.BenchmarkScratchLocation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of `lumeo tune`: where and how much to measure.
final class TuneOptions extends CliHostOptions {
  @Option(names = "--state", paramLabel = "DIR", description = StorageSystemOptions.STATE)
  @Nullable Path state;

  @Option(
      names = "--group",
      paramLabel = "GROUP",
      description = "A volume group with free space; existing volumes are not changed.")
  private @Nullable String group;

  @Option(
      names = "--device",
      paramLabel = "DEVICE",
      description = "An empty device, instead of a volume group; may be repeated.")
  private @Nullable List<String> devices;

  @Option(
      names = "--fast-device",
      paramLabel = "DEVICE",
      description = "With --device, a faster device for metadata.")
  private @Nullable String fast;

  @Option(
      names = "--region",
      paramLabel = "SIZE",
      defaultValue = "1G",
      description = "Working set size; should exceed the disk's cache (default: 1G).")
  private ByteSize region = new ByteSize(1L << 30);

  @Option(
      names = "--longest",
      paramLabel = "TIME",
      defaultValue = "10s",
      description = "Time limit for each workload (default: 10s).")
  private Duration longest = Duration.ofSeconds(10);

  @Option(
      names = "--rounds",
      paramLabel = "N",
      defaultValue = "5",
      description = "Number of rounds; a recommendation needs at least 5 (default: 5).")
  private int rounds = 5;

  @Option(
      names = {"-y", "--yes"},
      description = "Do not ask before using the free space or devices for the benchmark.")
  boolean yes;

  BenchmarkScratchLocation place() throws StorageException {
    if ((group == null) == (devices == null)) {
      throw new StorageException.InvalidArgument("specify either --group or --device");
    }
    return devices == null
        ? new BenchmarkScratchLocation.ExistingGroup(String.valueOf(group))
        : new BenchmarkScratchLocation.EmptyDevices(devices, Optional.ofNullable(fast));
  }

  BenchmarkLimits effort() throws StorageException {
    try {
      return new BenchmarkLimits(region.bytes(), longest, rounds);
    } catch (IllegalArgumentException e) {
      throw new StorageException.InvalidArgument(
          "--region must be at least 1 MiB, --longest at least 1s, and --rounds at least 1");
    }
  }

  @Override
  public StorageSystemSelector selector() {
    return super.selector().withFiles(state, PoolPaths.NONE);
  }
}
