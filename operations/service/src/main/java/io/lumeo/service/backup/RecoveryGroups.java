package io.lumeo.service.backup;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.ConfigParseResult;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.copies.backup.BackupGroup;
import io.lumeo.copies.backup.RecoveryManifest;
import io.lumeo.copies.backup.VolumeBackup;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Selects one point in time for the volumes that a policy snapshots together.
///
/// @param backups those that may be restored
record RecoveryGroups(
    Optional<RecoveryManifest> manifest, List<VolumeBackup> backups, Instant now) {
  /// Replaces each volume's newest backup by that of its newest complete group.
  void apply(RecoverySelection selection, Predicate<VolumeBackup> isRestored)
      throws StorageException {
    var active = activePolicies();
    var all = selection.machine().isPresent() ? backups : inferGroups(selection, active);
    var byId = all.stream().collect(Collectors.toMap(VolumeBackup::id, backup -> backup));
    selection.volumes().replaceAll((_, backup) -> byId.getOrDefault(backup.id(), backup));
    var newest =
        selection.volumes().values().stream()
            .collect(Collectors.toMap(VolumeBackup::history, backup -> backup));
    var complete = BackupGroup.completeIn(all);

    var chosen = new HashMap<String, VolumeBackup>();
    for (var group : newestGroups(complete, isRestored)) {
      var members = group.stream().filter(member -> newest.containsKey(member.history())).toList();
      // A policy that no longer groups its volumes says nothing about their later backups.
      var taken =
          members.stream()
              .filter(member -> !chosen.containsKey(member.history()))
              .filter(member ->
                  active.contains(member.policy())
                      || isOfSamePolicy(
                          Objects.requireNonNull(newest.get(member.history())), member))
              .toList();
      taken.forEach(member -> chosen.put(member.history(), member));
      if (taken.size() < members.size()) {
        selection.split().addAll(taken);
      }
    }
    for (var volume : selection.volumes().entrySet()) {
      var latest = volume.getValue();
      var member = chosen.get(latest.history());
      if (member == null && latest.group() != null && !complete.containsKey(latest.group())) {
        selection.inconsistent().add(latest);
      } else if (member != null) {
        volume.setValue(member);
        if (!member.snapshotUuid().equals(latest.snapshotUuid())) {
          selection.skipped().add(latest);
        }
      }
    }
  }

  /// One for each policy, the newest first. A group that is partly restored precedes all others.
  private List<List<VolumeBackup>> newestGroups(
      Map<BackupGroup, List<VolumeBackup>> complete, Predicate<VolumeBackup> isRestored)
      throws StorageException {
    Predicate<List<VolumeBackup>> isBegun = group -> group.stream().anyMatch(isRestored);
    var groups = new ArrayList<List<VolumeBackup>>();
    for (var ofPolicy :
        complete.values().stream()
            .collect(Collectors.groupingBy(group -> String.valueOf(group.getFirst().policy())))
            .values()) {
      var candidates =
          ofPolicy.stream().anyMatch(isBegun)
              ? ofPolicy.stream().filter(isBegun)
              : ofPolicy.stream();
      VolumeBackup.timeline(candidates.map(List::getFirst).toList())
          .newestBefore(Instant.MAX, now, VolumeBackup::name)
          .map(first -> complete.get(first.group()))
          .ifPresent(groups::add);
    }
    groups.sort(
        Comparator.<List<VolumeBackup>, Boolean>comparing(isBegun::test)
            .thenComparingLong(group -> group.getFirst().version().depth())
            .reversed());
    return groups;
  }

  private static boolean isOfSamePolicy(VolumeBackup latest, VolumeBackup member) {
    return latest.group() != null && Objects.equals(latest.policy(), member.policy());
  }

  /// The [policies][VolumeBackup#policy] that took their snapshots together.
  private Set<String> activePolicies() {
    var sources = new ArrayList<ConfigSourceFile>();
    manifest.ifPresent(all ->
        all.configuration()
            .forEach(text -> sources.add(new ConfigSourceFile("file " + sources.size(), text))));
    var policies =
        !sources.isEmpty()
                && new ConfigurationReader().read(sources) instanceof ConfigParseResult.Valid valid
            ? valid.configuration().policies()
            : List.<PolicySettings>of();
    return policies.stream()
        .filter(policy -> policy.enabled() && policy.together())
        .flatMap(policy -> policy.backups().stream())
        .map(BackupSettings::id)
        .collect(Collectors.toCollection(HashSet::new));
  }

  /// The backups of 0.2.0 do not name their groups, but atomic snapshots have the same creation
  /// time.
  private List<VolumeBackup> inferGroups(RecoverySelection selection, Set<String> policies) {
    var members =
        backups.stream()
            .filter(backup ->
                policies.contains(backup.policy()) && selection.propertiesOf(backup).isPresent())
            .collect(
                Collectors.groupingBy(
                    backup -> String.valueOf(backup.policy()),
                    Collectors.mapping(VolumeBackup::history, Collectors.toSet())));
    return backups.stream()
        .map(backup -> {
          var policy = String.valueOf(backup.policy());
          var histories = members.getOrDefault(policy, Set.of());
          return histories.contains(backup.history())
              ? backup.withGroup(
                  new BackupGroup(backup.host(), policy, backup.takenAt(), histories.size()))
              : backup;
        })
        .toList();
  }
}
