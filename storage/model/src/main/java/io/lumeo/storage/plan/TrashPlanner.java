package io.lumeo.storage.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.problem.Message;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import java.util.Set;
import java.util.TreeSet;

/// Plans deletion on every driver: to the trash, back from it, and permanently. The trash is a name
/// and two tags on the volume itself, so it needs no other state and no free space.
///
/// Methods throw [StorageException] if a rule refuses the change. Not thread-safe.
public record TrashPlanner<B extends PlanBuilder<?, B>>(PlanBuilder<?, B> plan) {
  /// The prefix of all names in the trash.
  public static final String NAME_PREFIX = "lumeo-trash-";

  /// Moves a volume to the trash. If it is there already, its expiry can only be brought forward.
  ///
  /// @throws Refused if it is held or the retention is negative
  public B trash(Change.Trash change) throws StorageException {
    var volume = requireRemovable(change.volume());
    var name = nameOf(volume);
    if (change.timeToLive().isNegative()) {
      throw new Refused(Message.of("the trash retention must not be negative"));
    }
    var until = plan.id().timestamp().plus(change.timeToLive());
    var tags = new TreeSet<>(volume.tags());
    tags.removeIf(VolumeTags::isTrashExpiryTag);
    tags.add(VolumeTags.trashUntil(until));
    if (!VolumeTags.isInTrash(volume.tags())) {
      var naming = claimTrashName(volume, tags);
      naming.tags().add(VolumeTags.trash(volume.name()));
      plan.update(
          new VolumeNameAndTagUpdate(
              Message.of("move '%s' to the trash", name),
              volume,
              naming.storedName(),
              naming.tags()));
      return plan.expect("'%s' is in the trash until %s", name, until)
          .expect("no space is freed before it is purged from the trash");
    }
    if (VolumeTags.trashedUntilIn(volume.tags()).filter(end -> !until.isBefore(end)).isPresent()) {
      return plan.note("'%s' is already in the trash", name);
    }
    return plan.retag(Message.of("change the tags of '%s'", name), volume, tags)
        .expect("'%s' now stays in the trash only until %s", name, until);
  }

  private PlanBuilder.NameAndTags claimTrashName(VolumeRef volume, Set<String> tags)
      throws StorageException {
    var shortName = NAME_PREFIX + plan.id().shortId();
    try {
      return plan.claim(shortName + "-" + volume.name(), null, volume.uuid(), tags);
    } catch (Refused tooLong) {
      return plan.claim(shortName, null, volume.uuid(), tags);
    }
  }

  /// Restores a volume under its former name.
  ///
  /// @throws Refused if it is not in the trash or the name is taken
  public B restore(Change.RestoreFromTrash change) throws StorageException {
    var volume = plan.volume(change.volume());
    var former =
        VolumeTags.trashedNameIn(volume.tags())
            .orElseThrow(() -> new Refused(Message.of("'%s' is not in the trash", nameOf(volume))));
    var naming = plan.claim(former, volume.owner(), volume.uuid(), volume.tags());
    naming.tags().removeIf(VolumeTags::isTrashTag);
    var name = plan.displayName(former);
    plan.update(
        new VolumeNameAndTagUpdate(
            Message.of("restore '%s' from the trash", name),
            volume,
            naming.storedName(),
            naming.tags()));
    return plan.expect("'%s' is restored", name);
  }

  /// Deletes an expired volume from the trash. Inspection clones and incomplete copies need not be
  /// there.
  ///
  /// @throws Refused if it is held, renamed, not in the trash or not yet expired
  public B purge(Change.Purge change) throws StorageException {
    var volume = requireRemovable(change.volume());
    checkNotRenamed(volume);
    if (!volume.tags().contains(VolumeTags.VERIFY) && !VolumeTags.isIncompleteCopy(volume.tags())) {
      checkExpired(volume);
    }
    return plan.remove(volume.uuid());
  }

  /// Deletes a volume now, in the trash or not.
  ///
  /// @throws Refused if it is held, was renamed in the trash, or was unexpectedly restored
  public B delete(Change.Delete change) throws StorageException {
    var volume = requireRemovable(change.volume());
    change.check(nameOf(volume), volume.tags());
    checkNotRenamed(volume);
    return plan.remove(volume.uuid());
  }

  private VolumeRef requireRemovable(String uuid) throws StorageException {
    plan.checkNotHeld(uuid);
    plan.checkRemovable(uuid);
    return plan.volume(uuid);
  }

  /// Other tools are unaware of this trash, so a rename with them signals an intent to restore.
  private void checkNotRenamed(VolumeRef volume) throws StorageException {
    if (VolumeTags.isRenamedInTrash(volume.name(), volume.tags())
        && !plan.isInNativeTrash(volume.uuid())) {
      throw new Refused(
          Message.of(
              "'%s' was renamed while in the trash, so it may still be needed", nameOf(volume)),
          RemedyAction.RESTORE_FROM_TRASH
              .of(nameOf(volume))
              .withInstruction("restore it: {command}"));
    }
  }

  private void checkExpired(VolumeRef volume) throws Refused {
    var name = nameOf(volume);
    if (!VolumeTags.isInTrash(volume.tags())) {
      throw new Refused(Message.of("'%s' is not in the trash; move it there first", name));
    }
    var until =
        VolumeTags.trashedUntilIn(volume.tags())
            .orElseThrow(() ->
                new Refused(
                    Message.of(
                        "the trash expiry of '%s' is unknown; restore it, then move it to the"
                            + " trash again",
                        name)));
    if (plan.id().timestamp().isBefore(until)) {
      throw new Refused(
          Message.of("'%s' stays in the trash until %s", name, until),
          RemedyAction.PURGE_FROM_TRASH
              .of(name)
              .withInstruction("if its space is needed now: {command}"));
    }
  }

  private String nameOf(VolumeRef volume) {
    return plan.displayName(volume.name());
  }
}
