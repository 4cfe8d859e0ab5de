package io.lumeo.agent.backup;

import io.lumeo.agent.ManagedHost;
import io.lumeo.block.StorageException;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.BackupCatalog.LastBackup;
import io.lumeo.copies.backup.BackupListing;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Keeps the tags that show each volume's last good backup equal to what a repository holds. A
/// backup that is forgotten, gone, damaged or another installation's does not count.
public record LastBackupRecorder(ManagedHost host, SnapshotCopier.ChangeApplier applier) {
  private static final String MANUAL = "manual-";

  /// The destination in the tag of the manual backups in a repository.
  public static String manualDestination(String repositoryId) {
    return MANUAL + repositoryId.substring(0, 8);
  }

  /// Whether no policy made the backup.
  private static boolean isManual(LastBackup last) {
    return last.destination().equals(manualDestination(last.repository()));
  }

  /// Whether a backup is no longer in its directory. This needs no password.
  public static boolean hasVanished(LastBackup last) {
    return !ObjectStores.isRemote(last.address())
        && Files.notExists(Path.of(last.address(), "snapshots", last.backup()));
  }

  static List<Volume> liveVolumes(Inventory inventory) {
    return inventory.volumes().stream()
        .filter(one ->
            !one.isSnapshot() && !one.isIncompleteCopy() && !VolumeTags.isInTrash(one.tags()))
        .toList();
  }

  /// Updates the tags for one repository.
  public void update(RepositorySession session, BackupListing listing) throws StorageException {
    var catalog = session.catalog().read();
    var id = session.id();
    var inventory = host.system().basicInventory();
    // A policy has one tag for all the repositories that rotate at its address.
    Predicate<LastBackup> isReplaced =
        last ->
            (last.system().equals(host.name()) || inventory.volume(last.volume()).isPresent())
                && (last.repository().equals(id)
                    || (last.address().equals(session.address()) && !isManual(last)));
    var before =
        catalog.lastBackups().stream()
            .filter(isReplaced)
            .collect(Collectors.groupingBy(LastBackup::volume));
    var histories =
        listing.backups().stream().collect(Collectors.groupingBy(VolumeBackup::history));

    var after = new ArrayList<LastBackup>();
    for (var volume : liveVolumes(inventory)) {
      var destinations =
          new TreeMap<>(
              histories.getOrDefault(VolumeBackup.historyOf(volume), List.of()).stream()
                  .collect(
                      Collectors.groupingBy(backup ->
                          Objects.requireNonNullElse(backup.policy(), manualDestination(id)))));
      before
          .getOrDefault(volume.uuid(), List.of())
          .forEach(last -> destinations.putIfAbsent(last.destination(), List.of()));
      for (var destination : destinations.entrySet()) {
        var good =
            destination.getValue().stream()
                .filter(backup -> !catalog.isDamaged(backup))
                .filter(backup ->
                    catalog.knows(backup.version())
                        || inventory.volume(backup.snapshotUuid()).isPresent())
                .toList();
        var last = VolumeBackup.timeline(good).newestPlausible(listing.listedAt());
        setTag(volume, destination.getKey(), last.map(VolumeBackup::takenAt));
        last.ifPresent(backup ->
            after.add(
                new LastBackup(
                    host.name(),
                    volume.uuid(),
                    destination.getKey(),
                    session.address(),
                    id,
                    backup.id(),
                    backup.takenAt())));
      }
    }
    session
        .catalog()
        .edit(contents -> {
          contents.lastBackups().removeIf(isReplaced);
          contents.lastBackups().addAll(after);
        });
  }

  /// Removes the tags of manual backups that have [vanished][#hasVanished], and restores those
  /// whose disk is back.
  public void updateVanished(BackupCatalog catalog, Inventory inventory) throws StorageException {
    for (var last : catalog.read().lastBackups()) {
      var volume =
          inventory
              .volume(last.volume())
              .filter(found -> isManual(last) && !VolumeTags.isInTrash(found.tags()))
              .orElse(null);
      if (volume != null) {
        setTag(
            volume,
            last.destination(),
            VolumeTags.lastBackupIn(volume.tags(), last.destination())
                .or(() -> Optional.of(last.takenAt()))
                .filter(_ -> !hasVanished(last)));
      }
    }
  }

  private void setTag(Volume volume, String destination, Optional<Instant> takenAt)
      throws StorageException {
    Function<Optional<Instant>, SortedSet<String>> tags =
        time ->
            new TreeSet<>(time.map(at -> VolumeTags.lastBackup(destination, at)).stream().toList());
    var present = tags.apply(VolumeTags.lastBackupIn(volume.tags(), destination));
    var wanted = tags.apply(takenAt);
    if (!wanted.equals(present)) {
      applier.applyOrThrow(host.system(), new Change.SetTags(volume.uuid(), wanted, present));
    }
  }
}
