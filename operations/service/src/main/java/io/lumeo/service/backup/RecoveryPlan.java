package io.lumeo.service.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.backup.RecoveryManifest;
import io.lumeo.copies.backup.SharingPlanner;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.copies.restic.BlobReader;
import io.lumeo.host.PersistentMounts;
import io.lumeo.service.backup.MachineRecoveryService.RecoveryOptions;
import io.lumeo.service.pool.PoolSpec;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.VolumeSettings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Lists what a recovery restores. It is computed once from the untrusted repository, shown, and
/// then applied, so that the result has nothing that the administrator has not seen.
///
/// @param volumes in the order of their restore, each after its base
/// @param pool the target; empty if the recovery creates it
record RecoveryPlan(
    RecoverySelection selection,
    List<PlannedVolume> volumes,
    Optional<Pool> pool,
    RecoveryOptions options) {
  /// UUIDs become parts of paths and export names.
  private static final Predicate<String> IS_SAFE_UUID =
      Pattern.compile("[A-Za-z0-9][A-Za-z0-9-]{31,63}").asMatchPredicate();

  /// @param replacesOriginal whether it continues the original's backups
  /// @param keepsUuid whether it also gets the original's UUID
  record PlannedVolume(
      String name,
      VolumeBackup backup,
      Optional<RecoveryManifest.VolumeProperties> properties,
      SharingPlanner.Sharing sharing,
      boolean replacesOriginal,
      boolean keepsUuid) {
    List<RecoveryManifest.PersistentMount> mounts() {
      return properties.map(RecoveryManifest.VolumeProperties::mounts).orElse(List.of());
    }
  }

  /// @param others this installation's volumes, except those that this recovery has restored
  static RecoveryPlan of(
      RecoverySelection selection,
      VolumeRestore restore,
      Optional<Pool> pool,
      List<Volume> others,
      RecoveryOptions options)
      throws StorageException {
    var uuids = others.stream().map(Volume::uuid).collect(Collectors.toSet());
    // In a shared history, each volume's backups would displace the other's.
    var histories =
        others.stream()
            .filter(volume -> !VolumeTags.isInTrash(volume.tags()))
            .map(VolumeBackup::historyOf)
            .collect(Collectors.toSet());
    Function<VolumeBackup, List<String>> ancestors =
        backup ->
            selection
                .propertiesOf(backup)
                .map(RecoveryManifest.VolumeProperties::ancestors)
                .orElse(List.of());
    var order =
        Comparator.comparingLong(VolumeBackup::sizeBytes)
            .thenComparing(ancestors.andThen(List::size));

    var sharing = new SharingPlanner(BlobReader.open(restore.repository(), ProgressMonitor.none()));
    var volumes = new ArrayList<PlannedVolume>();
    for (var volume :
        selection.volumes().entrySet().stream()
            .sorted(Map.Entry.comparingByValue(order))
            .toList()) {
      var backup = volume.getValue();
      var properties = selection.propertiesOf(backup);
      if (pool.filter(it -> it.traits().supports(PropertyTable.REPLICAS)).isPresent()) {
        // Up to 0.3.0, only the volume's own backup had its replica counts.
        properties =
            restore
                .manifest(backup)
                .flatMap(own -> own.propertiesOf(backup))
                .or(() -> selection.propertiesOf(backup));
      }
      if (options.volumesOnly()) {
        properties = properties.map(all -> all.withoutGrants().withMounts(List.of()));
      }
      boolean replaces = !options.volumesOnly() && !histories.contains(backup.history());
      var line = ancestors.apply(backup);
      volumes.add(
          new PlannedVolume(
              volume.getKey(),
              backup,
              properties,
              sharing.add(backup, line.isEmpty() ? backup.volumeUuid() : line.getLast()),
              replaces,
              replaces
                  && IS_SAFE_UUID.test(backup.volumeUuid())
                  && pool.stream().allMatch(it -> it.supports(StorageCapability.RESTORE_UUID))
                  && uuids.add(backup.volumeUuid())));
    }
    return new RecoveryPlan(selection, volumes, pool, options);
  }

  /// The change that creates a volume from its restored snapshot.
  Change.CreateClone creation(PlannedVolume volume, String snapshot) {
    var tags = new TreeSet<>(Set.of(VolumeTags.restoredFrom(volume.backup.id())));
    if (volume.replacesOriginal) {
      tags.add(VolumeTags.backupHistory(volume.backup.history()));
    }
    return new Change.CreateClone(
        snapshot,
        volume.name,
        true,
        tags,
        VolumeSettings.NONE,
        volume.keepsUuid ? volume.backup.volumeUuid() : null);
  }

  /// The settings of a new pool. Its size depends on the new disk.
  PoolSpec poolSpec() {
    return selection
        .machine()
        .map(RecoveryManifest.MachineProperties::pool)
        .map(lost -> new PoolSpec(null, 0, lost.blockBytes(), lost.restorable()))
        .orElse(PoolSpec.DEFAULT);
  }

  /// Estimates the space that volumes need. Backups know changes only by the slot, so this is
  /// limited to what the lost system used.
  long neededBytes(Predicate<PlannedVolume> isPending) {
    return Math.min(
        volumes.stream().filter(isPending).mapToLong(volume -> volume.sharing.ownBytes()).sum(),
        selection
            .machine()
            .map(RecoveryManifest.MachineProperties::usedBytes)
            .orElse(Long.MAX_VALUE));
  }

  List<String> mounts() {
    return describe(volume ->
        volume.mounts().stream()
            .map(mount ->
                "%s is mounted at %s at boot (%s)"
                    .formatted(
                        volume.name,
                        mount.mountPoint(),
                        String.join(",", PersistentMounts.userOptions(mount.options())))));
  }

  List<String> grants() {
    return describe(volume ->
        volume.properties.stream()
            .flatMap(all -> all.grants().stream())
            .map(grant -> "%s has access to %s".formatted(grant.grantee(), volume.name)));
  }

  /// Describes all that the lost machine had, and the recovered one will not.
  List<String> differences(Optional<ConfigurationRecovery> configuration) {
    var lines = new ArrayList<String>();
    if (!selection.withoutBackup().isEmpty()) {
      lines.add(
          "these volumes, because the repository has no backup of them: "
              + String.join(", ", selection.withoutBackup()));
    }
    selection
        .deleted()
        .forEach(backup ->
            lines.add(
                "a volume that had been deleted: %s; its last backup is %s"
                    .formatted(backup.volume(), backup.shortId())));
    selection
        .skipped()
        .forEach(backup ->
            lines.add(
                "the newer backup %s (%s), so that the volume matches the rest of its group"
                    .formatted(backup.name(), backup.shortId())));
    selection
        .split()
        .forEach(backup ->
            lines.add(
                "a common point in time for %s and the other volumes of %s, which have newer backups"
                    .formatted(backup.name(), backup.policy())));
    volumes.stream()
        .map(PlannedVolume::backup)
        .filter(VolumeBackup::salvaged)
        .forEach(backup ->
            lines.add(
                "some data: backup %s %s".formatted(backup.name(), backup.defect().orElseThrow())));
    volumes.stream()
        .map(PlannedVolume::backup)
        .filter(VolumeBackup::hasWrongData)
        .forEach(backup ->
            lines.add(
                "%s, which was made from damaged data; --at selects earlier backups"
                    .formatted(backup.name())));
    addNames(
        lines,
        "what was not synced before the crash-consistent snapshots of",
        volume -> volume.backup().crashConsistent());
    addNames(lines, "UUIDs, by which Kubernetes knows volumes, of", volume -> !volume.keepsUuid);
    addNames(lines, "the backup history of", volume -> !volume.replacesOriginal);
    for (var property : PropertyTable.of(Property.Scope.VOLUME)) {
      if (!isRecovered(property)
          || pool.filter(it -> !it.traits().supports(property)).isPresent()) {
        addNames(
            lines,
            "the property %s of".formatted(property),
            volume -> volume.properties.filter(all -> all.values().has(property)).isPresent());
      }
    }
    lines.addAll(
        selection
            .machine()
            .map(RecoveryManifest.MachineProperties::omitted)
            .orElse(List.of("any certificate authority and grants of remote clients")));
    lines.add(
        "snapshots, holds, and the origins and creation times of volumes; attachments and blocked guests");
    lines.add(
        pool.isEmpty()
            ? PropertyTable.of(Property.Scope.POOL).stream()
                .filter(it -> !isRecovered(it))
                .map(Property::name)
                .collect(Collectors.joining(", ", "the pool's UUID, size, ", ""))
            : "the pool's UUID, size and properties");
    lines.add("the state database (users, tokens, silences and history) and the audit log");
    configuration
        .map(ConfigurationRecovery::result)
        .ifPresent(result -> {
          result
              .kept()
              .forEach(
                  setting -> lines.add("a setting, because this machine has its own: " + setting));
          if (!result.omitted().isEmpty()) {
            lines.add(
                "these keys of the configuration, which belong to the old machine: "
                    + String.join(", ", result.omitted()));
          }
        });
    return lines.stream().map(HumanFormat::escape).toList();
  }

  private static boolean isRecovered(Property<?> property) {
    return property.keptBy().contains(Property.Operation.BACKUP);
  }

  private void addNames(List<String> lines, String subject, Predicate<PlannedVolume> isAffected) {
    var names = volumes.stream().filter(isAffected).map(PlannedVolume::name).toList();
    if (!names.isEmpty()) {
      lines.add(subject + " " + String.join(", ", names));
    }
  }

  private List<String> describe(Function<PlannedVolume, Stream<String>> lines) {
    return volumes.stream().flatMap(lines).map(HumanFormat::escape).toList();
  }
}
