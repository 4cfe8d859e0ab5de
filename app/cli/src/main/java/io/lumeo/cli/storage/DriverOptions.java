package io.lumeo.cli.storage;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import picocli.CommandLine.Option;

/// The option by which a new volume gets the options that its pool declares.
final class DriverOptions {
  @Option(
      names = {"-O", "--option"},
      paramLabel = "NAME[=VALUE]",
      split = ",",
      mapFallbackValue = "true",
      description =
          "An option of the pool's own, such as replicas=2 or thick in a cluster; may be repeated."
              + " 'lumeo pool show' lists them.")
  private Map<String, String> values = new TreeMap<>();

  SortedMap<String, String> values() {
    return new TreeMap<>(values);
  }
}
