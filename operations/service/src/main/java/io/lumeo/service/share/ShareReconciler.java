package io.lumeo.service.share;

import io.lumeo.copies.SnapshotCopier;
import io.lumeo.filesystem.MountTable;
import io.lumeo.host.Attachment;
import io.lumeo.host.DeviceAttacher;
import io.lumeo.host.LocalAttachmentController;
import io.lumeo.host.PersistentMounts;
import io.lumeo.host.share.ShareManager;
import io.lumeo.host.share.ShareStatus;
import io.lumeo.host.share.VolumeShare;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import java.io.IOException;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/// Derives the share of one attachment from its volume, and applies it.
final class ShareReconciler {
  private static final DeviceAttacher DEVICES = DeviceAttacher.SYSTEM;

  /// Reads the volume and its snapshots.
  @FunctionalInterface
  interface InventoryReader {
    Inventory read() throws IOException;
  }

  private ShareReconciler() {}

  /// Whether root has mounted it by a command or fstab, as a volume of a pool or cluster. The
  /// mounts of containers are never shared.
  static boolean isShareable(Attachment attachment) {
    return attachment.purpose() == Attachment.Purpose.MOUNT
        && attachment.directory() != null
        && attachment.snapshot() == null;
  }

  static boolean showsSnapshots(PropertyValues values) {
    return values.get(PropertyTable.SNAPSHOT_DIR) || values.get(PropertyTable.SHARE_SMB).isOn();
  }

  /// Makes the share match the volume. It is read under the attachment's lock, so that neither an
  /// unmount nor a later change is undone. Requires root.
  ///
  /// @return empty if it is not mounted, or the mount has failed
  static Optional<ShareStatus> reconcile(
      Attachment attachment, InventoryReader volume, Consumer<String> warnings) throws IOException {
    try (var _ = DEVICES.lockSequence(attachment.id())) {
      var share = wanted(attachment, volume.read()).orElse(null);
      if (share == null) {
        ShareManager.SYSTEM.withdraw(attachment.id());
        return Optional.empty();
      }
      var status = ShareManager.SYSTEM.apply(share);
      if (share.snapshots() != null
          && status.problems().stream().noneMatch(it -> it.part() == ShareStatus.Part.SNAPSHOTS)) {
        PersistentMounts.linkMountHelper(warnings);
      }
      return Optional.of(status);
    }
  }

  /// The share that the volume asks for. Empty unless it is mounted, and still this host's: a host
  /// that has been fenced would serve old data from its cache.
  static Optional<VolumeShare> wanted(Attachment attachment, Inventory inventory)
      throws IOException {
    var volume = inventory.volume(attachment.volumeUuid()).orElse(null);
    var status = LocalAttachmentController.SYSTEM.find(attachment.id()).orElse(null);
    if (volume == null
        || volume.isSnapshot()
        || status == null
        || status.fileSystem() == null
        || status.fileSystem().state() == FileSystemInfo.MountState.FAILED
        || DEVICES.isDetached(status.attachment())) {
      return Optional.empty();
    }
    var values = volume.properties();
    var snapshots = showsSnapshots(values) ? snapshots(attachment, volume, inventory) : null;
    return MountTable.read()
        .oldestOf(Path.of(status.device()))
        .map(mount ->
            new VolumeShare(
                attachment.id(),
                volume.name(),
                VolumeShare.Mount.of(mount),
                values.get(PropertyTable.SHARE_SMB),
                values.get(PropertyTable.SHARE_NFS),
                snapshots));
  }

  private static VolumeShare.SnapshotList snapshots(
      Attachment attachment, Volume volume, Inventory inventory) throws IOException {
    return new VolumeShare.SnapshotList(
        Objects.requireNonNull(attachment.directory()),
        attachment.decrypts() ? DEVICES.unlocked(attachment).keyFile() : null,
        inventory.snapshotsOf(volume.uuid()).stream()
            .filter(it -> !it.isIncompleteCopy() && !VolumeTags.isInTrash(it.tags()))
            .map(it ->
                new VolumeShare.Snapshot(
                    it.uuid(),
                    it.name(),
                    SnapshotCopier.takenAt(it).truncatedTo(ChronoUnit.SECONDS)))
            .sorted(Comparator.comparing(VolumeShare.Snapshot::uuid))
            .toList());
  }
}
