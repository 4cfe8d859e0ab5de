package io.lumeo.agent.monitoring;

import io.lumeo.agent.runs.VolumeSelection;
import io.lumeo.alerts.AlertRule;
import io.lumeo.alerts.AlertRule.Step;
import io.lumeo.alerts.AlertSettings;
import io.lumeo.alerts.metrics.StorageMetrics;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.MonitorSettings;
import io.lumeo.configuration.settings.VolumeSelector;
import io.lumeo.problem.Severity;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/// Applies to the alert rules the limits that are set outside `alerts`: in `monitors` and in the
/// policies. Pure.
final class AlertSettingsResolver {
  private AlertSettingsResolver() {}

  /// The rules, silences and routes in force.
  ///
  /// @param inventories of the hosts that are known: single volumes may have limits of their own
  static AlertSettings settings(Configuration configuration, List<Inventory> inventories) {
    var options = configuration.commandOptions();
    var rules =
        configuration.alerts().rules().stream()
            .map(rule -> withLimits(rule, configuration, inventories).withCommandOptions(options))
            .toList();
    var shells =
        configuration.hosts().stream()
            .collect(Collectors.toMap(HostSettings::name, host -> host.location().shell()));
    return configuration
        .alerts()
        .withRules(rules)
        .withShells(shells)
        .withLabels(HostSettings.labels(configuration.hosts()));
  }

  /// The performance limits of a volume.
  ///
  /// @param iopsDrop a share, 0 to 1
  record Limits(double iopsDrop, double latencySeconds) {
    /// From the first entry that selects the volume, else the defaults.
    static Limits of(MonitorSettings settings, Inventory inventory, Volume volume) {
      var pools = VolumeSelection.poolNames(inventory, volume);
      Predicate<VolumeSelector> selects =
          selector -> selector.matches(inventory.system(), pools, volume.name(), volume.tags());
      return of(
          settings,
          settings.limits().stream()
              .filter(own -> own.volumes().stream().anyMatch(selects))
              .findFirst());
    }

    private static Limits of(
        MonitorSettings settings, Optional<MonitorSettings.VolumeThresholds> own) {
      return new Limits(
          own.flatMap(MonitorSettings.VolumeThresholds::iopsDropPercent)
                  .orElse(settings.iopsDropPercent())
              / 100.0,
          seconds(
              own.flatMap(MonitorSettings.VolumeThresholds::latency).orElse(settings.latency())));
    }
  }

  private static AlertRule withLimits(
      AlertRule rule, Configuration configuration, List<Inventory> inventories) {
    var monitors = configuration.monitors();
    return switch (rule.code()) {
      case IOPS_DROPPED -> ofVolumes(rule, Limits::iopsDrop, monitors, inventories);
      case LATENCY_HIGH -> ofVolumes(rule, Limits::latencySeconds, monitors, inventories);
      case VERIFICATION_OLD -> ofVerifications(rule, configuration);
      case COPY_OLD -> ofCopies(rule, configuration);
      case RECEIVED_COPY_OLD -> ofSenders(rule, configuration, inventories);
      case BACKUP_OLD -> ofBackups(rule, configuration);
      default -> rule;
    };
  }

  private static AlertRule ofVolumes(
      AlertRule rule,
      ToDoubleFunction<Limits> limit,
      MonitorSettings monitors,
      List<Inventory> inventories) {
    var usual = limit.applyAsDouble(Limits.of(monitors, Optional.empty()));
    var exceptions = new HashMap<SortedMap<String, String>, List<Step>>();
    for (var inventory : monitors.limits().isEmpty() ? List.<Inventory>of() : inventories) {
      for (var volume : inventory.volumes()) {
        var own = limit.applyAsDouble(Limits.of(monitors, inventory, volume));
        if (own != usual) {
          exceptions.put(StorageMetrics.labels(inventory, volume), warning(own));
        }
      }
    }
    return rule.withSteps(warning(usual)).withOverrides(exceptions);
  }

  private static AlertRule ofVerifications(AlertRule rule, Configuration configuration) {
    var ages = new HashMap<Map<String, String>, Duration>();
    for (var policy : configuration.policiesAndCopies()) {
      policy
          .verification()
          .ifPresent(it -> ages.put(Map.of("policy", policy.id()), it.maximumAge()));
    }
    return onEveryHost(rule, ages, configuration);
  }

  private static AlertRule ofCopies(AlertRule rule, Configuration configuration) {
    var ages = new HashMap<Map<String, String>, Duration>();
    for (var policy : configuration.policies()) {
      for (var copies : policy.copies()) {
        ages.put(Map.of("policy", policy.id(), "target", copies.to()), copies.maximumAge());
      }
    }
    return onEveryHost(rule, ages, configuration);
  }

  private static AlertRule ofSenders(
      AlertRule rule, Configuration configuration, List<Inventory> inventories) {
    var exceptions = new HashMap<SortedMap<String, String>, List<Step>>();
    for (var replica : SenderMetrics.of(configuration, inventories)) {
      exceptions.put(replica.labels(), warning(seconds(replica.maximumAge())));
    }
    return rule.withOverrides(exceptions);
  }

  private static AlertRule ofBackups(AlertRule rule, Configuration configuration) {
    var ages = new HashMap<Map<String, String>, Duration>();
    for (var policy : configuration.policies()) {
      for (var backups : policy.backups()) {
        ages.put(Map.of("policy", policy.id(), "target", backups.name()), backups.maximumAge());
      }
    }
    return onEveryHost(rule, ages, configuration);
  }

  /// @param ages the maximum ages, by all labels but the host
  private static AlertRule onEveryHost(
      AlertRule rule, Map<Map<String, String>, Duration> ages, Configuration configuration) {
    var exceptions = new HashMap<SortedMap<String, String>, List<Step>>();
    for (var host : configuration.hosts()) {
      ages.forEach((labels, age) ->
          exceptions.put(StorageMetrics.with(labels, "host", host.name()), warning(seconds(age))));
    }
    return rule.withOverrides(exceptions);
  }

  private static List<Step> warning(double threshold) {
    return List.of(new Step(Severity.WARNING, threshold));
  }

  private static double seconds(Duration duration) {
    return duration.toMillis() / 1000.0;
  }
}
