package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.restic.ResticId;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.copies.restic.ResticSnapshot;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.naming.TimeExpression;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The volume backups in a repository.
///
/// @param repository its display name
/// @param backups by date; [VolumeBackup#timeline] gives their true order
/// @param otherSnapshots those that are not volume backups, such as a cluster's
/// @param unreadable an error message for each damaged snapshot file, by its ID
public record BackupListing(
    String repository,
    List<VolumeBackup> backups,
    List<ResticSnapshot> otherSnapshots,
    Map<ResticId, String> unreadable,
    Instant listedAt) {
  private static final Pattern ID_PREFIX = Pattern.compile("[0-9a-f]{4,64}");

  /// Lists the snapshots in a repository.
  public static BackupListing read(ResticRepository repository) throws StorageException {
    var listing = repository.snapshots();
    return new BackupListing(
        repository.name(),
        backupsIn(repository, listing.snapshots()),
        listing.snapshots().stream()
            .filter(snapshot -> VolumeBackup.of(snapshot).isEmpty())
            .toList(),
        listing.unreadable(),
        repository.now());
  }

  static List<VolumeBackup> backupsIn(ResticRepository repository, List<ResticSnapshot> snapshots)
      throws StorageException {
    var damage = BackupDamage.readAll(repository);
    return snapshots.stream()
        .flatMap(snapshot -> VolumeBackup.of(snapshot).stream())
        .map(backup -> backup.withDamage(damage.get(backup.treeId())))
        .toList();
  }

  /// The listing with only some of its backups.
  public BackupListing filter(Predicate<VolumeBackup> filter) {
    return new BackupListing(
        repository, backups.stream().filter(filter).toList(), otherSnapshots, unreadable, listedAt);
  }

  /// Finds a backup.
  ///
  /// @param name `VOLUME@SNAPSHOT`, `VOLUME@` and a [time][TimeExpression], or the beginning of an
  ///   ID
  /// @throws NotFound if nothing matches
  /// @throws Refused if several match, as when different volumes have had the name, or if the
  ///   answer depends on a wrong clock
  /// @throws Damaged if it may be among the unreadable ones
  public VolumeBackup find(String name) throws StorageException {
    var found =
        backups.stream()
            .filter(backup ->
                backup.name().equals(name)
                    || (ID_PREFIX.matcher(name).matches() && backup.id().startsWith(name)))
            .toList();
    if (found.isEmpty() && !unreadable.isEmpty()) {
      throw new Damaged(
          "cannot find %s because a backup is unreadable: %s; specify an ID, or forget the unreadable backup"
              .formatted(HumanFormat.sanitize(name), unreadable.values().iterator().next()));
    }
    if (found.isEmpty()) {
      found = byTime(name);
    }
    if (found.isEmpty()) {
      throw new NotFound(
          "%s has no backup %s".formatted(repository, HumanFormat.sanitize(name)),
          RemedyAction.LIST_BACKUPS
              .of(repository)
              .withInstruction("specify VOLUME@SNAPSHOT, VOLUME@latest or an ID from '{command}'"));
    }
    if (found.size() > 1) {
      throw new Refused(
          "%s is ambiguous; specify one of these IDs: %s"
              .formatted(
                  name,
                  found.stream()
                      .map(backup ->
                          "%s (%s on %s, taken at %s)"
                              .formatted(
                                  backup.shortId(),
                                  backup.name(),
                                  backup.host(),
                                  backup.takenAt().truncatedTo(ChronoUnit.SECONDS)))
                      .collect(Collectors.joining(", "))));
    }
    return found.getFirst();
  }

  /// The backups among which a name selects: those that have it, or else all of its volume if it
  /// ends with a time.
  public BackupListing candidates(String name) {
    var named = filter(backup -> backup.name().equals(name));
    int at = name.lastIndexOf('@');
    return named.backups.isEmpty() && at > 0 && TimeExpression.matches(name.substring(at + 1))
        ? filter(backup -> backup.volume().equals(name.substring(0, at)))
        : named;
  }

  /// The newest backup at that time of each volume that has had the name, and of each writer that
  /// has diverged.
  private List<VolumeBackup> byTime(String name) throws StorageException {
    var histories =
        candidates(name).backups.stream().collect(Collectors.groupingBy(VolumeBackup::history));
    var latest = new ArrayList<VolumeBackup>();
    for (var history : histories.values()) {
      var end =
          TimeExpression.end(
              name.substring(name.lastIndexOf('@') + 1), listedAt.atZone(ZoneId.systemDefault()));
      var earlier = history.stream().filter(backup -> backup.takenAt().isBefore(end)).toList();
      for (var head : BackupVersion.heads(earlier, VolumeBackup::version)) {
        VolumeBackup.timeline(
                history.stream()
                    .filter(backup -> backup.version().writer().equals(head.version().writer()))
                    .toList())
            .newestBefore(end, listedAt, VolumeBackup::name)
            .ifPresent(latest::add);
      }
    }
    return latest;
  }
}
