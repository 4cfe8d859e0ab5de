package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.filesystem.FileSystemSuperblock;
import io.lumeo.problem.Message;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.property.PropertyTable;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/// Rejects the changes that would break an attachment of this host or a file system. Ceph records
/// no holders, and only this host knows the mount points.
record AttachedVolumeGuard(StorageSystem driver, AttachmentAwareStorageSystem.Lookup attachments) {

  /// @throws StorageException.Busy if the change would break an attachment
  void check(Change change) throws StorageException {
    var broken =
        switch (change) {
          case Change.SetProperties c when c.properties().get(PropertyTable.READ_ONLY) ->
              all().stream().filter(status -> !status.attachment().source().readOnly()).toList();
          case Change.SendPoolMessage c -> deletedBy(c);
          default ->
              change.disruptedVolumes().isEmpty()
                  ? List.<AttachmentStatus>of()
                  : attachments.find(change.disruptedVolumes()::contains);
        };
    if (!broken.isEmpty()) {
      var status = broken.iterator().next();
      throw new StorageException.Busy(status.description(), status.releaseRemedy());
    }
  }

  /// Checks what a valid plan does to a volume that is not attached.
  ///
  /// @return the plan, with a warning if it breaks a mount at boot
  /// @throws StorageException.Refused if it cuts off the end of a file system
  Plan checkContent(Plan plan) throws StorageException {

    return switch (plan.change()) {
      case Change.ShrinkVolume shrink when !plan.isEmpty() -> {
        requireFileSystemFits(shrink);
        yield plan;
      }
      case Change.RollBack rollback -> keyWarning(rollback).map(plan::withWarning).orElse(plan);
      case Change.Trash _, Change.Delete _ ->
          PersistentMounts.SYSTEM
              .warningFor(plan.change().subject())
              .map(plan::withWarning)
              .orElse(plan);
      default -> plan;
    };
  }

  /// A rollback brings back the snapshot's LUKS header, and so its keys.
  private Optional<Message> keyWarning(Change.RollBack change) throws StorageException {
    var inventory = driver.inventory(InventoryScope.of(change));
    var volume = inventory.volume(change.volume()).orElse(null);
    var snapshot = inventory.volume(change.snapshot()).orElse(null);
    if (volume == null || snapshot == null) {
      return Optional.empty();
    }
    try {
      var current = VolumeKeys.of(driver, volume);
      return VolumeKeys.of(driver, snapshot)
          .filter(keys -> current.filter(keys::differFrom).isPresent())
          .map(keys ->
              Message.of(
                  "'%s' then needs %s; change its key again afterwards, or mounting it fails, also at boot",
                  volume.name(), keys.describe(SnapshotCopier.takenAt(snapshot))));
    } catch (StorageException unreadable) {
      return Optional.of(
          Message.of(
              "cannot tell whether the current key opens the snapshot: %s",
              unreadable.getMessage()));
    }
  }

  private void requireFileSystemFits(Change.ShrinkVolume change) throws StorageException {
    if (driver
        .inventory(InventoryScope.of(change))
        .volume(change.volume())
        .filter(it -> VolumeTags.isEncrypted(it.tags()))
        .isPresent()) {
      throw new StorageException.Refused(
          Message.of(
              "cannot shrink an encrypted volume, because the size of its content is hidden; copy its files to a smaller volume"));
    }
    if (change.sizeBytes() < FileSystemSuperblock.BYTES) {
      return;
    }
    long neededBytes;
    try (var start =
        driver
            .data()
            .open(
                change.volume(), List.of(new VolumeRange(0, FileSystemSuperblock.BYTES)), false)) {
      neededBytes =
          new FileSystemSuperblock(start.read(0, FileSystemSuperblock.BYTES).slice())
              .sizeBytes()
              .orElse(0);
    } catch (StorageException.Unsupported _) {
      return; // the plan warns that data is lost
    }
    if (neededBytes > change.sizeBytes()) {
      throw new StorageException.Refused(
          Message.of(
              "cannot shrink the volume to %s: its file system has %s",
              HumanFormat.bytes(change.sizeBytes()), HumanFormat.bytes(neededBytes)),
          RemedyAction.ATTACH_VOLUME
              .of()
              .withInstruction(
                  "get a device with '{command}', and shrink the file system with resize2fs or erase it with wipefs"));
    }
  }

  /// A message names the device by its number, which only the details have.
  private List<AttachmentStatus> deletedBy(Change.SendPoolMessage message) throws StorageException {
    for (var status : all()) {
      if (driver.monitoring().details(status.attachment().volumeUuid()).get("id")
              instanceof Number id
          && message.deletes(id.longValue())) {
        return List.of(status);
      }
    }
    return List.of();
  }

  private Collection<AttachmentStatus> all() throws StorageException {
    var inventory = driver.basicInventory();
    return attachments.find(uuid -> inventory.volume(uuid).isPresent());
  }
}
