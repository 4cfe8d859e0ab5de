package io.lumeo.service.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.backup.BackupListing;
import io.lumeo.copies.backup.RecoveryManifest;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.storage.naming.Timeline;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The backups from which one storage system is recovered.
///
/// @param manifest the newest one among the selected backups
/// @param volumes the backup of each volume, by its name on the new machine
/// @param properties by [history][VolumeBackup#history]
/// @param ancestors all backups that the new machine continues
/// @param withoutBackup the names of the volumes that cannot be recovered
/// @param deleted the last backups of volumes that had been deleted
/// @param skipped the newer backups that belong to no complete group
/// @param split the selected backups whose group has members with a newer group
/// @param inconsistent the selected backups whose volumes have no complete group
record RecoverySelection(
    Optional<RecoveryManifest> manifest,
    SortedMap<String, VolumeBackup> volumes,
    Map<String, RecoveryManifest.VolumeProperties> properties,
    List<VolumeBackup> ancestors,
    List<String> withoutBackup,
    List<VolumeBackup> deleted,
    List<VolumeBackup> skipped,
    List<VolumeBackup> split,
    List<VolumeBackup> inconsistent) {
  private static final Comparator<VolumeBackup> UPLOAD_ORDER =
      Comparator.comparingLong(backup -> backup.version().depth());

  /// @param from a host, a writer, or `HOST/WRITER`; null if the repository has one
  /// @param isRestored whether an earlier run has restored a backup, whose group must then be
  ///   completed
  static RecoverySelection of(
      BackupListing listing,
      VolumeRestore restore,
      Instant cutoff,
      @Nullable String from,
      Predicate<VolumeBackup> isRestored)
      throws StorageException {
    var head = head(listing, from, restore);
    var lineage =
        listing
            .filter(backup ->
                backup.version().writer().equals(head.version().writer())
                    || head.version().follows(backup.version()))
            .backups();
    var current = restore.manifest(head);
    // The system may have had other host names before.
    var hosts =
        lineage.stream()
            .filter(backup ->
                backup.host().equals(head.host())
                    || current.flatMap(all -> all.propertiesOf(backup)).isPresent())
            .map(VolumeBackup::host)
            .collect(Collectors.toSet());
    var ancestors = lineage.stream().filter(backup -> hosts.contains(backup.host())).toList();
    var dated = new ArrayList<VolumeBackup>();
    for (var backup : ancestors) {
      if (!cutoff.equals(Instant.MAX)
          && Timeline.isInFuture(backup.takenAt(), listing.listedAt())) {
        restore
            .context()
            .warn(
                "ignoring backup %s (%s), which is dated in the future"
                    .formatted(backup.name(), backup.shortId()));
      } else {
        dated.add(backup);
      }
    }
    var newest = new ArrayList<VolumeBackup>();
    for (var history :
        dated.stream().collect(Collectors.groupingBy(VolumeBackup::history)).values()) {
      VolumeBackup.timeline(history)
          .newestBefore(cutoff, listing.listedAt(), VolumeBackup::name)
          .ifPresent(newest::add);
    }
    if (newest.isEmpty()) {
      throw new StorageException.NotFound(
          "%s has no backup that old; the oldest is from %s"
              .formatted(
                  listing.repository(),
                  ancestors.getFirst().takenAt().truncatedTo(ChronoUnit.SECONDS)));
    }
    newest.sort(UPLOAD_ORDER.reversed());
    var manifest = current.filter(_ -> cutoff.equals(Instant.MAX));
    for (var each = newest.iterator(); manifest.isEmpty() && each.hasNext(); ) {
      manifest = restore.manifest(each.next());
    }
    var properties = new HashMap<String, RecoveryManifest.VolumeProperties>();
    manifest.ifPresent(
        all -> all.volumes().forEach(volume -> properties.put(volume.history(), volume)));
    // Only a volume's own writer knows that it was deleted. A later one may just have failed to
    // restore it.
    for (var backup : newest) {
      var writer = backup.version().writer();
      if (!properties.containsKey(backup.history())
          && !writer.equals(newest.getFirst().version().writer())) {
        var last =
            dated.stream()
                .filter(other ->
                    other.version().writer().equals(writer) && other.takenAt().isBefore(cutoff))
                .max(UPLOAD_ORDER)
                .orElseThrow();
        restore
            .manifest(last)
            .flatMap(all -> all.propertiesOf(backup))
            .ifPresent(volume -> properties.put(volume.history(), volume));
      }
    }
    var selection = named(manifest, properties, newest, ancestors, restore.context()::warn);
    var groups =
        new RecoveryGroups(
            manifest,
            dated.stream().filter(backup -> backup.takenAt().isBefore(cutoff)).toList(),
            listing.listedAt());
    groups.apply(selection, cutoff.equals(Instant.MAX) ? isRestored : _ -> false);
    return selection;
  }

  Optional<RecoveryManifest.MachineProperties> machine() {
    return manifest.map(RecoveryManifest::machine);
  }

  Optional<RecoveryManifest.VolumeProperties> propertiesOf(VolumeBackup backup) {
    return Optional.ofNullable(properties.get(backup.history()));
  }

  /// Volumes of different pools may have had the same name.
  private static RecoverySelection named(
      Optional<RecoveryManifest> manifest,
      Map<String, RecoveryManifest.VolumeProperties> known,
      List<VolumeBackup> newest,
      List<VolumeBackup> ancestors,
      Consumer<String> warnings) {
    var histories = newest.stream().map(VolumeBackup::history).collect(Collectors.toSet());
    var selection =
        new RecoverySelection(
            manifest,
            new TreeMap<>(),
            known,
            ancestors,
            manifest.stream()
                .flatMap(all -> all.volumes().stream())
                .filter(volume -> !histories.contains(volume.history()))
                .map(volume -> HumanFormat.sanitize(volume.name()))
                .toList(),
            new ArrayList<>(),
            new ArrayList<>(),
            new ArrayList<>(),
            new ArrayList<>());
    for (var backup :
        newest.stream().sorted(Comparator.comparing(VolumeBackup::history)).toList()) {
      var properties = selection.propertiesOf(backup);
      if (manifest.isPresent() && properties.isEmpty()) {
        selection.deleted.add(backup);
        continue;
      }
      var name =
          properties.map(volume -> HumanFormat.sanitize(volume.name())).orElse(backup.volume());
      var free = name;
      for (int number = 2; selection.volumes.containsKey(free); number++) {
        free = name + "-" + number;
      }
      if (!free.equals(name)) {
        warnings.accept(
            "two pools had a volume named %s, so backup %s becomes %s; check that a policy selects it"
                .formatted(name, backup.shortId(), free));
      }
      selection.volumes.put(free, backup);
    }
    return selection;
  }

  /// The last backup of the only source whose volumes no other has taken over.
  private static VolumeBackup head(
      BackupListing listing, @Nullable String from, VolumeRestore restore) throws StorageException {
    var sources =
        new TreeMap<>(
            listing.backups().stream().collect(Collectors.groupingBy(RecoverySelection::sourceOf)));
    var candidates =
        listing
            .filter(backup ->
                from == null
                    || List.of(backup.host(), backup.version().writer(), sourceOf(backup))
                        .contains(from))
            .backups();
    var heads = new ArrayList<VolumeBackup>();
    var continued = new ArrayList<VolumeBackup>();
    for (var backups : sources.values()) {
      var last = Collections.max(backups, UPLOAD_ORDER);
      var histories = backups.stream().map(VolumeBackup::history).collect(Collectors.toSet());
      if (candidates.contains(last)) {
        boolean isContinued =
            candidates.stream()
                .anyMatch(other ->
                    histories.contains(other.history()) && other.version().follows(last.version()));
        (isContinued ? continued : heads).add(last);
      }
    }
    if (heads.isEmpty()) {
      throw new StorageException.NotFound(
          sources.isEmpty()
              ? "%s has no backup of a volume".formatted(listing.repository())
              : "%s has no backup from that host; it has: %s"
                  .formatted(listing.repository(), String.join(", ", sources.keySet())));
    }
    // A copy of a pool continues the backups, but only an adoption says that the original is gone.
    if (heads.size() == 1
        && !continued.isEmpty()
        && restore
            .manifest(heads.getFirst())
            .map(RecoveryManifest::machine)
            .filter(RecoveryManifest.MachineProperties::isCopy)
            .isPresent()) {
      heads.addAll(continued);
    }
    if (heads.size() > 1) {
      throw new StorageException.Refused(
          "%s has backups from several systems, or from copies of one; choose with --from: %s"
              .formatted(listing.repository(), describe(heads)));
    }
    if (!continued.isEmpty()) {
      restore
          .context()
          .warn(
              "restoring %s, which continued earlier backups; for those, choose with --from: %s"
                  .formatted(describe(heads), describe(continued)));
    }
    return heads.getFirst();
  }

  private static String sourceOf(VolumeBackup backup) {
    return backup.host() + "/" + backup.version().writer();
  }

  private static String describe(List<VolumeBackup> last) {
    return last.stream()
        .map(backup ->
            "%s (last backup %s at %s)"
                .formatted(
                    sourceOf(backup),
                    backup.name(),
                    backup.takenAt().truncatedTo(ChronoUnit.SECONDS)))
        .collect(Collectors.joining(", "));
  }
}
