package io.lumeo.configuration;

import io.lumeo.configuration.settings.Selector;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The settings of a policy that commands and REST can write; what is null or empty stays as it is.
/// Hooks and copies are left out on purpose: they run programs and move data, so only someone who
/// may edit the files can set them.
///
/// @param schedule as cron has it, or `@hourly`, `@daily`, `@weekly`
/// @param keep keeps just so many of the latest snapshots, in place of the counts by period
/// @param retention counts by their keys under `retention:`, such as `daily`
public record PolicyChange(
    List<Selector> volumes,
    @Nullable String schedule,
    @Nullable String zone,
    @Nullable String title,
    @Nullable Integer keep,
    Map<String, Integer> retention,
    @Nullable Boolean paused) {

  public static PolicyChange pause(boolean paused) {
    return new PolicyChange(List.of(), null, null, null, null, Map.of(), paused);
  }
}
