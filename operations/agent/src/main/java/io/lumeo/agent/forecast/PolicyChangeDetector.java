package io.lumeo.agent.forecast;

import io.lumeo.configuration.ConfigParseResult;
import io.lumeo.configuration.ConfigurationHistory;
import io.lumeo.configuration.ConfigurationHistory.Version;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.ScheduleSettings;
import io.lumeo.configuration.settings.SnapshotSettings;
import io.lumeo.configuration.settings.VolumeSelector;
import io.lumeo.forecasts.UsageJumpEvent;
import io.lumeo.policies.RetentionPolicy;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.Inventory;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/// Finds policy changes that affect pool growth in the configuration history: added or removed
/// policies, and changed schedules, retention or volumes. Thread-safe.
public final class PolicyChangeDetector {
  private final StateDatabase database;

  /// Cache of parsed versions, which never change; empty for one that this program rejects.
  private final Map<Integer, Optional<Map<String, PolicyRules>>> known = new ConcurrentHashMap<>();

  /// The settings that decide a policy's number of snapshots; not its name, pings or verification.
  private record PolicyRules(
      List<VolumeSelector> volumes,
      List<VolumeSelector> except,
      ScheduleSettings timetable,
      RetentionPolicy retention,
      SnapshotSettings snapshot) {
    static PolicyRules of(PolicySettings policy) {
      return new PolicyRules(
          policy.volumes(),
          policy.except(),
          policy.timetable(),
          policy.retention(),
          policy.snapshot());
    }
  }

  /// @param database the state file, open for reading at least
  public PolicyChangeDetector(StateDatabase database) {
    this.database = database;
  }

  /// The changes since `from`, by the uuids of the pools that hold snapshots of the policies that
  /// changed.
  Map<String, List<UsageJumpEvent>> events(Inventory inventory, Instant from) {
    var events = new HashMap<String, List<UsageJumpEvent>>();
    changes(from)
        .forEach((at, policies) ->
            pools(inventory, policies)
                .forEach(pool ->
                    events
                        .computeIfAbsent(pool, _ -> new ArrayList<>())
                        .add(new UsageJumpEvent(at, UsageJumpEvent.Kind.NEW_RULES))));
    return events;
  }

  /// Which policies changed, and when.
  private Map<Instant, Set<String>> changes(Instant from) {
    var changes = new HashMap<Instant, Set<String>>();
    if (!ConfigurationHistory.existsIn(database)) {
      return changes;
    }
    var history = ConfigurationHistory.view(database);
    var versions = history.versions();
    for (var i = 0; i + 1 < versions.size() && !versions.get(i).time().isBefore(from); i++) {
      var changed = changed(rules(history, versions.get(i + 1)), rules(history, versions.get(i)));
      if (!changed.isEmpty()) {
        changes.put(versions.get(i).time(), changed);
      }
    }
    return changes;
  }

  private Optional<Map<String, PolicyRules>> rules(ConfigurationHistory history, Version version) {
    return known.computeIfAbsent(
        version.number(),
        number ->
            switch (new ConfigurationReader().read(history.sources(number).orElse(List.of()))) {
              case ConfigParseResult.Valid(var configuration) ->
                  Optional.of(
                      configuration.policies().stream()
                          .filter(PolicySettings::enabled)
                          .collect(
                              Collectors.toUnmodifiableMap(PolicySettings::id, PolicyRules::of)));
              case ConfigParseResult.Invalid _ -> Optional.empty();
            });
  }

  private static Set<String> changed(
      Optional<Map<String, PolicyRules>> before, Optional<Map<String, PolicyRules>> after) {
    if (before.isEmpty() || after.isEmpty()) {
      return Set.of();
    }
    var ids = new HashSet<>(before.get().keySet());
    ids.addAll(after.get().keySet());
    ids.removeIf(id -> Objects.equals(before.get().get(id), after.get().get(id)));
    return ids;
  }

  private static Set<String> pools(Inventory inventory, Set<String> policies) {
    return inventory.volumes().stream()
        .filter(volume -> {
          var run = SnapshotTags.run(volume.tags());
          return run != null && policies.contains(run.policy());
        })
        .map(volume -> volume.dataPool())
        .collect(Collectors.toUnmodifiableSet());
  }
}
