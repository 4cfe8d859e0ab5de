package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import java.util.List;
import java.util.Set;

/// A volume selector; all its conditions must match.
public record VolumeSelector(Glob host, Glob pool, Glob name, List<String> tags) {
  static final ConfigSection<VolumeSelector> SECTION =
      ConfigSection.of(
              VolumeSelector.class, "selector", "A volume selector; all conditions must match")
          .withDefault("host", ConfigScalarTypes.HOSTS, "'*'", "system name or pattern")
          .withDefault(
              "pool",
              ConfigScalarTypes.PATH_GLOB,
              "'*'",
              "pool name or pattern: a volume group, a thin pool (thin or vg0/thin) or a"
                  + " Lumeo pool")
          .withDefault("name", ConfigScalarTypes.GLOB, "'*'", "volume name or pattern")
          .list("tags", ConfigScalarTypes.NAME, "required tags; a volume must have all of them");

  /// Returns whether a volume matches.
  ///
  /// @param pools the names of the volume's pool and its ancestors. A pattern without a slash
  ///   matches any of them; one with a slash matches the full path: `vg0/thin`
  public boolean matches(
      String hostName, List<String> pools, String volumeName, Set<String> volumeTags) {
    return host.matches(hostName)
        && (pool.hasSlash()
            ? pool.matches(String.join("/", pools.reversed()))
            : pools.stream().anyMatch(pool::matches))
        && name.matches(volumeName)
        && volumeTags.containsAll(tags);
  }

  /// Formats the selector in one line: `db*:vg0/pg-* [production]`.
  @Override
  public String toString() {
    return "%s:%s/%s%s".formatted(host, pool, name, tags.isEmpty() ? "" : " " + tags);
  }
}
