package io.lumeo.cli.storage;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import picocli.CommandLine.Option;

/// The `--option` option: driver-specific settings of a new volume.
final class DriverOptions {
  @Option(
      names = {"-O", "--option"},
      paramLabel = "NAME[=VALUE]",
      split = ",",
      mapFallbackValue = "true",
      description =
          "Driver option, such as replicas=2 or thick; repeatable. See 'lumeo pool show'.")
  private Map<String, String> values = new TreeMap<>();

  SortedMap<String, String> values() {
    return new TreeMap<>(values);
  }
}
