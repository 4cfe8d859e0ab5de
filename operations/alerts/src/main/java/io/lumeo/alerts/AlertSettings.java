package io.lumeo.alerts;

import io.lumeo.storage.health.HostShell;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// The alerting configuration: what to watch and how often to notify.
///
/// @param repeatAfter after how long a firing alert is told of again, at least a minute
/// @param groupFor after a message, how long the next one waits for more to tell, at least 0;
///   critical alerts do not wait
/// @param shells how the tools of hosts are run, by their names; on this machine for any other
public record AlertSettings(
    List<Rule> rules,
    List<Silence> silences,
    Routes routes,
    Duration repeatAfter,
    Duration groupFor,
    Map<String, HostShell> shells) {

  /// For hosts whose tools are run on this machine.
  public AlertSettings(
      List<Rule> rules,
      List<Silence> silences,
      Routes routes,
      Duration repeatAfter,
      Duration groupFor) {
    this(rules, silences, routes, repeatAfter, groupFor, Map.of());
  }

  /// Which channels get which alerts, by name.
  ///
  /// @param byRule the rules that have channels of their own, which get their alerts instead
  public record Routes(List<String> channels, Map<String, List<String>> byRule) {
    public static final Routes NONE = new Routes(List.of(), Map.of());

    /// The channels of a rule's alerts.
    public List<String> of(String rule) {
      return byRule.getOrDefault(rule, channels);
    }
  }

  public AlertSettings {
    rules = List.copyOf(rules);
    silences = List.copyOf(silences);
    shells = Map.copyOf(shells);
    var names = new HashSet<String>();
    for (var rule : rules) {
      if (!names.add(rule.name())) {
        throw new IllegalArgumentException("there are two rules named " + rule.name());
      }
    }
    if (repeatAfter.compareTo(Duration.ofMinutes(1)) < 0 || groupFor.isNegative()) {
      throw new IllegalArgumentException(
          "alerts repeat after a minute at the earliest (not %s) and are grouped for 0 or more (not %s)"
              .formatted(repeatAfter, groupFor));
    }
  }

  /// All rules with their defaults, no silences; repeated every four hours, grouped by the minute.
  public static AlertSettings defaults() {
    return new AlertSettings(
        Rules.defaults(), List.of(), Routes.NONE, Duration.ofHours(4), Duration.ofMinutes(1));
  }

  /// The same with other rules.
  public AlertSettings withRules(List<Rule> others) {
    return new AlertSettings(others, silences, routes, repeatAfter, groupFor, shells);
  }

  /// The same with other shells.
  public AlertSettings withShells(Map<String, HostShell> others) {
    return new AlertSettings(rules, silences, routes, repeatAfter, groupFor, others);
  }

  /// How the tools of an alert's host are run.
  HostShell shellOf(Alert alert) {
    return shells.getOrDefault(alert.system(), HostShell.LOCAL);
  }

  /// The same with these silences too.
  AlertSettings withSilences(List<Silence> more) {
    var all = Stream.concat(silences.stream(), more.stream()).toList();
    return new AlertSettings(rules, all, routes, repeatAfter, groupFor, shells);
  }
}
