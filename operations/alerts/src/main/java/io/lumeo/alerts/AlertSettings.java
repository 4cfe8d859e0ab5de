package io.lumeo.alerts;

import io.lumeo.problem.SystemLabels;
import io.lumeo.storage.health.HostShell;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The alerting configuration: rules, silences, routes and notification intervals.
///
/// @param repeatAfter the repeat interval for a firing alert, at least a minute
/// @param groupFor the minimum interval between messages, at least 0; critical alerts do not wait
/// @param shells the shell of each host by name; other hosts use the local shell
/// @param labels the names of the hosts in the texts of alerts
@RecordBuilder
public record AlertSettings(
    List<AlertRule> rules,
    List<Silence> silences,
    Routes routes,
    Duration repeatAfter,
    Duration groupFor,
    Map<String, HostShell> shells,
    SystemLabels labels)
    implements AlertSettingsRecordBuilder.With {

  /// For hosts whose tools are run on this machine.
  public AlertSettings(
      List<AlertRule> rules,
      List<Silence> silences,
      Routes routes,
      Duration repeatAfter,
      Duration groupFor) {
    this(rules, silences, routes, repeatAfter, groupFor, Map.of(), SystemLabels.NONE);
  }

  /// Maps alert rules to channel names.
  ///
  /// @param channels null for all channels
  /// @param byRule per-rule overrides of `channels`
  public record Routes(@Nullable List<String> channels, Map<String, List<String>> byRule) {
    public static final Routes ALL = new Routes(null, Map.of());

    /// Whether a channel receives a rule's alerts.
    public boolean includes(String rule, String channel) {
      var names = byRule.containsKey(rule) ? byRule.get(rule) : channels;
      return names == null || names.contains(channel);
    }
  }

  public AlertSettings {
    rules = List.copyOf(rules);
    silences = List.copyOf(silences);
    shells = Map.copyOf(shells);
    var names = new HashSet<String>();
    for (var rule : rules) {
      if (!names.add(rule.name())) {
        throw new IllegalArgumentException("duplicate rule name: " + rule.name());
      }
    }
    if (repeatAfter.compareTo(Duration.ofMinutes(1)) < 0 || groupFor.isNegative()) {
      throw new IllegalArgumentException(
          ("the repeat interval must be at least one minute (got %s) and the group interval"
                  + " must not be negative (got %s)")
              .formatted(repeatAfter, groupFor));
    }
  }

  /// All rules with their defaults, no silences; repeated every four hours, grouped by the minute.
  public static AlertSettings defaults() {
    return new AlertSettings(
        BuiltInAlertRules.defaults(),
        List.of(),
        Routes.ALL,
        Duration.ofHours(4),
        Duration.ofMinutes(1));
  }

  /// How the tools of an alert's host are run.
  HostShell shellOf(Alert alert) {
    return shells.getOrDefault(alert.system(), HostShell.LOCAL);
  }

  /// Returns a copy of an alert for display. It has another fingerprint, so it must not be stored.
  Alert labeled(Alert alert) {
    return alert.withProblem(labels.applyTo(alert.problem()));
  }

  /// Returns a copy with additional silences.
  AlertSettings plusSilences(List<Silence> more) {
    return withSilences(Stream.concat(silences.stream(), more.stream()).toList());
  }
}
