package io.lumeo.lvm;

import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Change.Delete;
import io.lumeo.storage.Change.Purge;
import io.lumeo.storage.Change.RestoreFromTrash;
import io.lumeo.storage.Change.Trash;
import io.lumeo.storage.Draft;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.Words;
import java.time.Instant;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/// Plans that move volumes to the trash, restore them and purge them. The trash is a name and two
/// tags on the volume itself, so Lumeo keeps no state for it.
record TrashPlans(PlanContext context, PlanBuilder builder) {
  static final String TRASH_NAME = "lumeo-trash-";

  Draft<Step> trash(Trash change) throws StorageFailure {
    var volume = removable(change.volume());
    builder.touching(volume);
    if (change.timeToLive().isNegative()) {
      throw new Refused("nothing stays in the trash for less than no time");
    }
    var until = context.id().moment().plus(change.timeToLive());
    if (OwnTags.trashedNameIn(volume.tags()).isPresent()) {
      return sooner(volume, until);
    }
    var name = trashName(volume);
    var tags = new TreeSet<>(Set.of(OwnTags.trash(volume.name()), OwnTags.trashUntil(until)));
    if (volume.readOnly()) {
      tags.add(OwnTags.TRASH_READ_ONLY);
    }
    builder
        .backUp()
        .step(VolumePlans.tagging(volume, volume.name(), tags, new TreeSet<>()))
        .step(VolumePlans.renaming(context, volume, name))
        .expect("%s is called %s until %s", volume.fullName(), name, until)
        .expect("no space is freed before it is purged");
    if (volume.isClassicSnapshot()) {
      builder.note(
          "a classic snapshot goes on taking what its origin overwrites, and can overflow");
    } else if (volume.active()) {
      builder.step(VolumePlans.deactivation(volume, name));
    }
    return builder.build();
  }

  /// The expiry of a trashed volume may be brought forward to free space, never postponed.
  private Draft<Step> sooner(VolumeRow volume, Instant until) throws StorageFailure {
    if (OwnTags.trashedUntilIn(volume.tags()).filter(end -> !until.isBefore(end)).isPresent()) {
      return builder.alreadySo("%s is in the trash already".formatted(volume.fullName()));
    }
    var tags = new TreeSet<>(Set.of(OwnTags.trashUntil(until)));
    var old = new TreeSet<>(volume.tags());
    old.removeIf(tag -> !OwnTags.isOfTrashTime(tag));
    return builder
        .backUp()
        .step(VolumePlans.tagging(volume, volume.name(), tags, old))
        .expect("%s stays in the trash until %s and no longer", volume.fullName(), until)
        .build();
  }

  private String trashName(VolumeRow volume) throws StorageFailure {
    var brief = TRASH_NAME + context.id().brief();
    try {
      var full = brief + "-" + volume.name();
      Guards.nameIsFree(context, full);
      return full;
    } catch (Refused tooLong) {
      Guards.newNameIsFree(context, volume, brief);
      return brief;
    }
  }

  Draft<Step> restore(RestoreFromTrash change) throws StorageFailure {
    var volume = context.volume(change.volume());
    Guards.visible(volume);
    Guards.settled(volume);
    var name =
        OwnTags.trashedNameIn(volume.tags())
            .orElseThrow(() -> new Refused("%s is not in the trash".formatted(volume.fullName())));
    builder.touching(volume).backUp();
    if (!volume.name().equals(name)) {
      if (context.group().volume(name).isPresent()) {
        throw new Refused(
            "there is a volume %s already; rename that one first, then restore"
                .formatted(context.in(name)));
      }
      Guards.newNameIsFree(context, volume, name);
      builder.step(VolumePlans.renaming(context, volume, name));
    }
    builder.step(VolumePlans.tagging(volume, name, new TreeSet<>(), trashTags(volume)));
    if (!volume.active()) {
      builder.step(VolumePlans.activation(volume, name));
    }
    return builder.expect("%s is called %s again", volume.fullName(), context.in(name)).build();
  }

  private static SortedSet<String> trashTags(VolumeRow volume) {
    var tags = new TreeSet<>(volume.tags());
    tags.removeIf(tag -> !OwnTags.isOfTrash(tag));
    return tags;
  }

  Draft<Step> purge(Purge change) throws StorageFailure {
    var volume = removable(change.volume());
    checkExpired(volume);
    Guards.poolAllowsDeletionOf(context, volume);
    return removal(volume);
  }

  Draft<Step> delete(Delete change) throws StorageFailure {
    var volume = removable(change.volume());
    change.check(volume.fullName(), volume.tags());
    checkUnmodified(volume);
    Guards.poolAllowsDeletionOf(context, volume);
    return removal(volume);
  }

  private static void checkUnmodified(VolumeRow volume) throws Refused {
    if (volume.tags().contains(OwnTags.TRASH_READ_ONLY) && !volume.readOnly()) {
      throw new Refused(
          "%s was made writable in the trash and may hold new data".formatted(volume.fullName()),
          RemedyAction.RESTORE_FROM_TRASH
              .of(volume.fullName())
              .withInstruction("take it out: {command}"));
    }
    // LVM knows no trash, so a manual rename counts as a restore.
    if (OwnTags.isRenamedInTrash(volume.name(), volume.tags())) {
      throw new Refused(
          "%s was given a name since it went to the trash, so somebody wants it"
              .formatted(volume.fullName()),
          RemedyAction.RESTORE_FROM_TRASH
              .of(volume.fullName())
              .withInstruction("take it out: {command}"));
    }
  }

  private VolumeRow removable(String uuid) throws StorageFailure {
    var volume = context.volume(uuid);
    Guards.visible(volume);
    Guards.isNotAPool(volume);
    Guards.madeByLumeo(volume);
    OwnTags.checkNotHeld(volume.fullName(), volume.tags());
    Guards.settled(volume);
    Guards.notInUse(volume);
    Guards.hasNoClassicSnapshots(context, volume);
    Guards.isNoExternalOrigin(volume);
    return volume;
  }

  /// Removes a volume that has passed the guards.
  Draft<Step> removal(VolumeRow volume) {
    return builder
        .touching(volume)
        .backUp()
        .step(removing(volume))
        .expect("%s is gone, and %s of it", volume.fullName(), Words.bytes(volume.sizeBytes()))
        .note(
            volume.isThin()
                ? "nothing brings a thin volume back"
                : "a backup of the group's metadata brings it back until its space is used again, if LVM does not discard what it removes (issue_discards in lvm.conf)")
        .build();
  }

  static Step removing(VolumeRow volume) {
    return Step.of(
            "remove %s for good".formatted(volume.fullName()),
            LvmCommand.of("lvremove", "-y", volume.fullName()),
            new Condition.Gone(volume.uuid(), volume.fullName()))
        .requiring(
            new Condition.Named(volume.uuid(), volume.name()),
            new Condition.TaggedOnly(
                volume.uuid(), volume.fullName(), new TreeSet<>(volume.tags())),
            new Condition.NotInUse(volume.uuid(), volume.fullName()));
  }

  /// Leftover inspection clones and incomplete copies may be purged at once.
  private void checkExpired(VolumeRow volume) throws Refused {
    if (volume.tags().contains(OwnTags.VERIFY) || OwnTags.isArriving(volume.tags())) {
      return;
    }
    if (OwnTags.trashedNameIn(volume.tags()).isEmpty()) {
      throw new Refused("%s is not in the trash; put it there first".formatted(volume.fullName()));
    }
    checkUnmodified(volume);
    var until =
        OwnTags.trashedUntilIn(volume.tags())
            .orElseThrow(() ->
                new Refused(
                    "nobody knows until when %s is to stay in the trash; restore it, then trash it again"
                        .formatted(volume.fullName())));
    if (context.id().moment().isBefore(until)) {
      throw new Refused(
          "%s stays in the trash until %s".formatted(volume.fullName(), until),
          RemedyAction.PURGE_FROM_TRASH
              .of(volume.fullName())
              .withInstruction("if its space is needed now: {command}"));
    }
  }
}
