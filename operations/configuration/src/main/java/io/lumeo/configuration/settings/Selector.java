package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import java.util.List;
import java.util.Set;

/// A volume selector; all its conditions must match.
public record Selector(Glob host, Glob pool, Glob name, List<String> tags) {
  static final Section<Selector> SECTION =
      Section.of(Selector.class, "selector", "Volumes that match in every respect")
          .defaulting("host", Scalars.HOSTS, "'*'", "which hosts, by name")
          .defaulting(
              "pool",
              Scalars.PATH_GLOB,
              "'*'",
              "which pools, by name: volume groups, thin pools (thin, or vg0/thin of one group), Lumeo pools")
          .defaulting("name", Scalars.GLOB, "'*'", "which volumes, by name")
          .list("tags", Scalars.NAME, "tags that a volume must have, all");

  /// Whether a volume is meant.
  ///
  /// @param pools the names of the pool it draws from and of those that one draws from in turn. A
  ///   pattern without a slash is for any of them, one with a slash for all: `vg0/thin`
  public boolean matches(
      String hostName, List<String> pools, String volumeName, Set<String> volumeTags) {
    return host.matches(hostName)
        && (pool.hasSlash()
            ? pool.matches(String.join("/", pools.reversed()))
            : pools.stream().anyMatch(pool::matches))
        && name.matches(volumeName)
        && volumeTags.containsAll(tags);
  }

  /// In one line: `db*:vg0/pg-* [production]`.
  @Override
  public String toString() {
    return "%s:%s/%s%s".formatted(host, pool, name, tags.isEmpty() ? "" : " " + tags);
  }
}
