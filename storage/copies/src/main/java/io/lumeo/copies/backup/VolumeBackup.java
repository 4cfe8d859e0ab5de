package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.restic.ResticId;
import io.lumeo.copies.restic.ResticSnapshot;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.Timeline;
import io.lumeo.storage.naming.VolumeTags;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The backup of a volume's snapshot: a restic snapshot with Lumeo's tags.
///
/// @param id the restic snapshot's ID, in hexadecimal
/// @param host the host or storage system that had the volume
/// @param takenAt the creation time of the volume's snapshot
/// @param dataBytes the size without holes, before compression and deduplication
/// @param policy the ID of the policy's backups that it belongs to; null for a manual backup
/// @param tree the ID of its content, in hexadecimal
/// @param history the UUID of the volume, or of the one that it was recovered from
/// @param sequence orders the snapshots of one volume without a clock; null if its system has none
/// @param group null unless its policy takes snapshots together
/// @param salvaged whether it has [salvaged data][VolumeTags#SALVAGED]
/// @param crashConsistent whether its volume was in use and not frozen for the snapshot
/// @param damage null unless it is known to be bad
@RecordBuilder
public record VolumeBackup(
    String id,
    String host,
    String volume,
    String snapshot,
    String volumeUuid,
    String snapshotUuid,
    Instant takenAt,
    long sizeBytes,
    long dataBytes,
    @Nullable String policy,
    String tree,
    String history,
    @Nullable Long sequence,
    BackupVersion version,
    @Nullable BackupGroup group,
    boolean salvaged,
    boolean crashConsistent,
    @Nullable BackupDamage damage)
    implements VolumeBackupRecordBuilder.With {
  static final String VOLUME = "lumeo.volume";
  static final String SNAPSHOT = "lumeo.snapshot";
  static final String VOLUME_UUID = "lumeo.volume-uuid";
  static final String SNAPSHOT_UUID = "lumeo.snapshot-uuid";
  static final String SIZE = "lumeo.size";
  static final String DATA = "lumeo.data";
  static final String POLICY = "lumeo.policy";
  static final String HISTORY = "lumeo.history";
  static final String SEQUENCE = "lumeo.sequence";

  static final int SHORT_ID_LENGTH = 8;
  private static final int MAX_NAME_LENGTH = 127;
  private static final Pattern UUID = Pattern.compile("\\w[\\w+.:/-]{0,127}");
  private static final Pattern NUMBER = Pattern.compile("\\d{1,18}");

  /// Reads the tags, and rejects values that are unsafe for a terminal or a volume's tags. Only a
  /// [BackupListing] has the damage.
  ///
  /// @return empty if the snapshot is not the backup of a volume
  public static Optional<VolumeBackup> of(ResticSnapshot snapshot) {
    try {
      return Optional.of(
          new VolumeBackup(
              snapshot.id().toString(),
              HumanFormat.sanitize(snapshot.host()),
              sanitizeName(snapshot.tag(VOLUME).orElseThrow()),
              sanitizeName(snapshot.tag(SNAPSHOT).orElseThrow()),
              snapshot.tag(VOLUME_UUID).filter(UUID.asMatchPredicate()).orElseThrow(),
              snapshot.tag(SNAPSHOT_UUID).filter(UUID.asMatchPredicate()).orElseThrow(),
              snapshot.time(),
              snapshot.tag(SIZE).filter(NUMBER.asMatchPredicate()).map(Long::valueOf).orElseThrow(),
              snapshot.tag(DATA).filter(NUMBER.asMatchPredicate()).map(Long::valueOf).orElseThrow(),
              snapshot.tag(POLICY).map(VolumeBackup::sanitizeName).orElse(null),
              snapshot.tree().toString(),
              snapshot
                  .tag(HISTORY)
                  .or(() -> snapshot.tag(VOLUME_UUID))
                  .filter(UUID.asMatchPredicate())
                  .orElseThrow(),
              snapshot
                  .tag(SEQUENCE)
                  .filter(NUMBER.asMatchPredicate())
                  .map(Long::valueOf)
                  .orElse(null),
              BackupVersion.of(snapshot),
              BackupGroup.of(snapshot).orElse(null),
              snapshot.tag(VolumeTags.SALVAGED).isPresent(),
              snapshot.tag(VolumeTags.CRASH_CONSISTENT).isPresent(),
              null));
    } catch (NoSuchElementException _) {
      return Optional.empty();
    }
  }

  /// The [#history] of a volume's backups.
  public static String historyOf(Volume volume) {
    return VolumeTags.backupHistoryIn(volume.tags()).orElse(volume.uuid());
  }

  /// The [#history] of a snapshot's backup.
  public static String historyOf(Inventory inventory, Volume snapshot) {
    var origin = SnapshotCopier.originOf(snapshot);
    return inventory.volume(origin).map(VolumeBackup::historyOf).orElse(origin);
  }

  /// Orders the backups of one history. Sequences are comparable only within one writer and volume.
  public static Timeline<VolumeBackup> timeline(Collection<VolumeBackup> backups) {
    Function<List<VolumeBackup>, Timeline<VolumeBackup>> bySequence =
        part ->
            Timeline.of(
                part, backup -> Optional.ofNullable(backup.sequence), VolumeBackup::takenAt);
    return backups.stream()
        .collect(Collectors.groupingBy(backup -> backup.version.writer() + backup.volumeUuid))
        .values()
        .stream()
        .sorted(
            Comparator.comparingLong(part ->
                part.stream().mapToLong(backup -> backup.version.depth()).max().orElseThrow()))
        .map(bySequence)
        .reduce(bySequence.apply(List.of()), Timeline::followedBy);
  }

  /// The display name: `photos@monday`.
  public String name() {
    return volume + "@" + snapshot;
  }

  /// The ID as restic shows it.
  public String shortId() {
    return id.substring(0, SHORT_ID_LENGTH);
  }

  /// The restic snapshot's ID.
  public ResticId resticId() {
    return ResticId.parse(id).orElseThrow();
  }

  /// Whether it was made from damaged data.
  public boolean hasWrongData() {
    return damage != null && damage.cause() == BackupDamage.Cause.WRONG_DATA;
  }

  /// Why its content differs from what was written to its volume, to follow its name; empty if
  /// nothing says so. Its checksums match all the same.
  public Optional<String> defect() {
    if (damage != null && hasWrongData()) {
      return Optional.of(damage.describe());
    }
    return salvaged
        ? Optional.of(
            "was salvaged from a damaged snapshot, and has zeroes or wrong data where that was damaged")
        : Optional.empty();
  }

  /// Its [#defect] or other known damage, to follow its name.
  public Optional<String> fault() {
    return defect().or(() -> Optional.ofNullable(damage).map(BackupDamage::describe));
  }

  /// Checks that it has no [#defect].
  ///
  /// @throws StorageException.Damaged if only a salvage may restore it
  public void checkExact() throws StorageException.Damaged {
    var defect = defect();
    if (defect.isPresent()) {
      throw new StorageException.Damaged(
          "backup %s %s; --salvage restores the rest".formatted(name(), defect.get()),
          RemedyAction.VERIFY_BACKUP
              .of()
              .withInstruction("find an intact backup with '{command}'"));
    }
  }

  ResticId treeId() {
    return ResticId.parse(tree).orElseThrow();
  }

  /// Replaces the characters that a file name or tag cannot have.
  static String sanitizeName(String name) {
    var safe = name.replaceAll("^-|^$|[^\\w+.-]", "_");
    return safe.substring(0, Math.min(safe.length(), MAX_NAME_LENGTH));
  }
}
