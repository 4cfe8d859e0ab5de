package io.lumeo.service.config;

import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.validation.ClassicSnapshotCost;
import io.lumeo.agent.validation.IneffectiveSetting;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.Glob;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.VolumeSelector;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.Inventory;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Checks a configuration against its storage systems before it is activated. Every command and
/// request that changes policies, growth rules or trim schedules uses it. A system that cannot be
/// read is only a warning.
public record ConfigurationChecker(ServiceContext context) {
  /// Checks all settings. A volume that is not there or not mounted yet, as during setup or boot,
  /// is only a warning.
  ///
  /// @param applied the active configuration, whose obstacles are only warnings too; empty to
  ///   reject all
  /// @return the write cost of each policy that takes classic snapshots
  /// @throws StorageException.InvalidArgument if a setting cannot work
  public List<String> checkAll(Configuration configuration, Optional<Configuration> applied)
      throws StorageException {
    var inventories = read(configuration, host -> isUsed(host, configuration, _ -> true));
    var known = applied.map(it -> obstaclesBefore(it, inventories)).orElse(List.of());
    var found =
        IneffectiveSetting.in(configuration, inventories).stream()
            .collect(
                Collectors.partitioningBy(
                    it -> it.isPermanent() && known.stream().noneMatch(it::isCoveredBy)));
    found.getOrDefault(false, List.of()).forEach(it -> context.warn(it.message()));
    reject(found.getOrDefault(true, List.of()));
    configuration.policies().forEach(this::warnOfMinutes);
    warnOfMinutes("the trash", Stream.of(configuration.trash().thin()));
    return costs(configuration.policies().stream(), inventories);
  }

  private void warnOfMinutes(PolicySettings policy) {
    warnOfMinutes(
        "policy '%s'".formatted(policy.id()),
        Stream.concat(
            Stream.ofNullable(policy.retention().within()),
            Stream.ofNullable(policy.retention().deletedVolumes())));
  }

  /// A file may say `6m`, which commands refuse as ambiguous.
  private void warnOfMinutes(String owner, Stream<Duration> retentions) {
    retentions
        .filter(age -> age.isPositive() && age.toHours() == 0)
        .forEach(age ->
            context.warn(
                "%s has a retention of only %s; months are written as 6mo"
                    .formatted(owner, UnitFormat.formatRetention(age))));
  }

  /// Checks an edit. What did not work before it is tolerated, so that problems can be fixed one at
  /// a time.
  ///
  /// @return the write cost of each new or changed policy that takes classic snapshots
  /// @throws StorageException.InvalidArgument if the edit causes a setting not to work
  public List<String> checkEdit(Configuration before, Configuration after) throws StorageException {
    var inventories = read(after, host -> isAffected(host, before, after));
    var found = newObstacles(before, after, inventories);
    reject(found.stream().filter(IneffectiveSetting::isPermanent).toList());
    found.stream()
        .filter(it -> it.kind() == IneffectiveSetting.Kind.POSSIBLE_GROWTH_CONFLICT)
        .forEach(it -> context.warn(it.message()));
    return costs(
        after.policies().stream().filter(it -> !before.policies().contains(it)), inventories);
  }

  /// Returns what [#checkEdit] would reject. It connects only to systems that are already
  /// configured, so the caller needs no permission to add one.
  List<IneffectiveSetting> previewEdit(Configuration before, Configuration after) {
    var inventories =
        read(before, host -> after.hosts().contains(host) && isAffected(host, before, after));
    return newObstacles(before, after, inventories).stream()
        .filter(IneffectiveSetting::isPermanent)
        .toList();
  }

  private static List<IneffectiveSetting> newObstacles(
      Configuration before, Configuration after, List<Inventory> inventories) {
    var known = obstaclesBefore(before, inventories);
    return IneffectiveSetting.in(after, inventories).stream()
        .filter(it -> known.stream().noneMatch(it::isCoveredBy))
        .toList();
  }

  private static List<IneffectiveSetting> obstaclesBefore(
      Configuration before, List<Inventory> inventories) {
    return IneffectiveSetting.in(
        before,
        inventories.stream()
            .filter(it -> before.hosts().stream().anyMatch(host -> host.name().equals(it.system())))
            .toList());
  }

  private static boolean isAffected(HostSettings host, Configuration before, Configuration after) {
    var unchanged =
        Stream.of(before.policies(), before.growth(), before.trim())
            .<Object>flatMap(List::stream)
            .toList();
    return isUsed(host, after, it -> !before.hosts().contains(host) || !unchanged.contains(it));
  }

  /// Whether any of the policies, growth rules and trim schedules that pass `filter` names a host.
  private static boolean isUsed(
      HostSettings host, Configuration configuration, Predicate<Object> filter) {
    var selectors =
        Stream.concat(
            configuration.policies().stream()
                .filter(filter)
                .filter(PolicySettings::enabled)
                .flatMap(it -> it.volumes().stream()),
            configuration.trim().stream().filter(filter).flatMap(it -> it.volumes().stream()));
    Stream<Glob> patterns =
        Stream.concat(
            selectors.map(VolumeSelector::host),
            configuration.growth().stream().filter(filter).map(GrowthSettings::host));
    return patterns.anyMatch(it -> it.matches(host.name()));
  }

  private List<Inventory> read(Configuration configuration, Predicate<HostSettings> isNeeded) {
    var inventories = new ArrayList<Inventory>();
    for (var host : configuration.hosts()) {
      try {
        if (isNeeded.test(host)) {
          inventories.add(context.open(configuration, host).system().inventory());
        }
      } catch (IOException e) {
        context.warn(
            "cannot check the configuration against %s: %s".formatted(host.name(), e.getMessage()));
      }
    }
    return inventories;
  }

  private static void reject(List<IneffectiveSetting> settings) throws StorageException {
    if (!settings.isEmpty()) {
      throw new StorageException.InvalidArgument(
          settings.stream().map(IneffectiveSetting::message).collect(Collectors.joining("; ")));
    }
  }

  private static List<String> costs(Stream<PolicySettings> policies, List<Inventory> inventories) {
    return policies
        .filter(PolicySettings::enabled)
        .flatMap(policy -> ClassicSnapshotCost.of(ResolvedPolicy.of(policy), inventories).stream())
        .map(ClassicSnapshotCost::message)
        .toList();
  }
}
