package io.lumeo.service.backup;

import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.BackupDamage;
import io.lumeo.copies.backup.VolumeBackup;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// A [backup][VolumeBackup] with what this installation knows about it.
///
/// @param history equal for all backups of a volume, also after its recovery
/// @param writer the ID of the installation that wrote it
/// @param owned whether this installation wrote or has adopted it
/// @param verification the last one by this installation, or the one that found the damage; or null
/// @param damage null unless it is marked as bad in its repository
/// @param crashConsistent whether its volume was in use and not frozen for the snapshot
/// @param salvaged whether it has zeroes or wrong data where its snapshot was damaged
public record BackupView(
    String id,
    String shortId,
    String name,
    String host,
    String volume,
    String snapshot,
    String volumeUuid,
    String snapshotUuid,
    String history,
    Instant takenAt,
    long sizeBytes,
    long dataBytes,
    @Nullable String policy,
    String writer,
    boolean owned,
    BackupCatalog.@Nullable BackupVerification verification,
    @Nullable BackupDamage damage,
    boolean crashConsistent,
    boolean salvaged) {
  static BackupView of(VolumeBackup backup, BackupCatalog.Contents catalog) {
    var damage = backup.damage();
    var last = catalog.verifications().get(backup.id());
    return new BackupView(
        backup.id(),
        backup.shortId(),
        backup.name(),
        backup.host(),
        backup.volume(),
        backup.snapshot(),
        backup.volumeUuid(),
        backup.snapshotUuid(),
        backup.history(),
        backup.takenAt(),
        backup.sizeBytes(),
        backup.dataBytes(),
        backup.policy(),
        backup.version().writer(),
        catalog.owns(backup.version()),
        damage == null || (last != null && last.damaged())
            ? last
            : new BackupCatalog.BackupVerification(damage.foundAt(), true, false),
        damage,
        backup.crashConsistent(),
        backup.salvaged());
  }
}
