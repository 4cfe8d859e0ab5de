package io.lumeo.lvm;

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
final class TrashPlans {
  static final String TRASH_NAME = "lumeo-trash-";

  private TrashPlans() {}

  static Draft<Step> trash(Site site, Drafting draft, Trash change) throws StorageFailure {
    var volume = removable(site, change.volume());
    draft.touching(volume);
    if (change.timeToLive().isNegative()) {
      throw new Refused("nothing stays in the trash for less than no time");
    }
    var until = site.id().moment().plus(change.timeToLive());
    if (OwnTags.trashedNameIn(volume.tags()).isPresent()) {
      return sooner(draft, volume, until);
    }
    var name = trashName(site, volume);
    var tags = new TreeSet<>(Set.of(OwnTags.trash(volume.name()), OwnTags.trashUntil(until)));
    draft
        .backUp()
        .step(VolumePlans.tagging(volume, volume.name(), tags, new TreeSet<>()))
        .step(VolumePlans.renaming(site, volume, name))
        .expect("%s is called %s until %s", volume.fullName(), name, until)
        .expect("no space is freed before it is purged");
    if (volume.isClassicSnapshot()) {
      draft.note("a classic snapshot goes on taking what its origin overwrites, and can overflow");
    } else if (volume.active()) {
      draft.step(VolumePlans.deactivation(volume, name));
    }
    return draft.finished();
  }

  /// The expiry of a trashed volume may be brought forward to free space, never postponed.
  private static Draft<Step> sooner(Drafting draft, VolumeRow volume, Instant until)
      throws StorageFailure {
    if (OwnTags.trashedUntilIn(volume.tags()).filter(end -> !until.isBefore(end)).isPresent()) {
      return draft.alreadySo("%s is in the trash already".formatted(volume.fullName()));
    }
    var tags = new TreeSet<>(Set.of(OwnTags.trashUntil(until)));
    var old = new TreeSet<>(volume.tags());
    old.removeIf(tag -> !OwnTags.isOfTrashTime(tag));
    return draft
        .backUp()
        .step(VolumePlans.tagging(volume, volume.name(), tags, old))
        .expect("%s stays in the trash until %s and no longer", volume.fullName(), until)
        .finished();
  }

  private static String trashName(Site site, VolumeRow volume) throws StorageFailure {
    var brief = TRASH_NAME + site.id().brief();
    try {
      var full = brief + "-" + volume.name();
      Guards.nameIsFree(site, full);
      return full;
    } catch (Refused tooLong) {
      Guards.newNameIsFree(site, volume, brief);
      return brief;
    }
  }

  static Draft<Step> restore(Site site, Drafting draft, RestoreFromTrash change)
      throws StorageFailure {
    var volume = site.volume(change.volume());
    Guards.visible(volume);
    Guards.settled(volume);
    var name =
        OwnTags.trashedNameIn(volume.tags())
            .orElseThrow(() -> new Refused("%s is not in the trash".formatted(volume.fullName())));
    draft.touching(volume).backUp();
    if (!volume.name().equals(name)) {
      Guards.newNameIsFree(site, volume, name);
      draft.step(VolumePlans.renaming(site, volume, name));
    }
    draft.step(VolumePlans.tagging(volume, name, new TreeSet<>(), trashTags(volume)));
    if (!volume.active()) {
      draft.step(VolumePlans.activation(volume, name));
    }
    return draft.expect("%s is called %s again", volume.fullName(), site.in(name)).finished();
  }

  private static SortedSet<String> trashTags(VolumeRow volume) {
    var tags = new TreeSet<>(volume.tags());
    tags.removeIf(tag -> !OwnTags.isOfTrash(tag));
    return tags;
  }

  static Draft<Step> purge(Site site, Drafting draft, Purge change) throws StorageFailure {
    var volume = removable(site, change.volume());
    hasHadItsTime(site, volume);
    return removal(draft, volume);
  }

  static Draft<Step> delete(Site site, Drafting draft, Delete change) throws StorageFailure {
    return removal(draft, removable(site, change.volume()));
  }

  private static VolumeRow removable(Site site, String uuid) throws StorageFailure {
    var volume = site.volume(uuid);
    Guards.visible(volume);
    Guards.isNotAPool(volume);
    Guards.madeByLumeo(volume);
    OwnTags.checkNotHeld(volume.fullName(), volume.tags());
    Guards.settled(volume);
    Guards.notInUse(volume);
    Guards.hasNoClassicSnapshots(site, volume);
    return volume;
  }

  /// Removes a volume that has passed the guards.
  static Draft<Step> removal(Drafting draft, VolumeRow volume) {
    var tags = new TreeSet<>(volume.tags());
    return draft
        .touching(volume)
        .backUp()
        .step(
            Step.of(
                    "remove %s for good".formatted(volume.fullName()),
                    LvmCommand.of("lvremove", "-y", volume.fullName()),
                    new Condition.Gone(volume.uuid(), volume.fullName()))
                .requiring(
                    new Condition.Named(volume.uuid(), volume.name()),
                    new Condition.TaggedOnly(volume.uuid(), volume.fullName(), tags),
                    new Condition.NotInUse(volume.uuid(), volume.fullName())))
        .expect("%s is gone, and %s of it", volume.fullName(), Words.bytes(volume.sizeBytes()))
        .note(
            volume.isThin()
                ? "nothing brings a thin volume back"
                : "a backup of the group's metadata brings it back until its space is used again, if LVM does not discard what it removes (issue_discards in lvm.conf)")
        .finished();
  }

  /// Leftover inspection clones and incomplete copies may be purged at once.
  private static void hasHadItsTime(Site site, VolumeRow volume) throws Refused {
    if (volume.tags().contains(OwnTags.VERIFY) || OwnTags.isArriving(volume.tags())) {
      return;
    }
    if (OwnTags.trashedNameIn(volume.tags()).isEmpty()) {
      throw new Refused("%s is not in the trash; put it there first".formatted(volume.fullName()));
    }
    // LVM's own commands know of no trash: whoever renamed it has taken it out.
    if (!volume.name().startsWith(TRASH_NAME)) {
      throw new Refused(
          "%s was given a name since it went to the trash, so somebody wants it; take it out: lumeo lvm trash restore %s"
              .formatted(volume.fullName(), volume.fullName()));
    }
    var until =
        OwnTags.trashedUntilIn(volume.tags())
            .orElseThrow(() ->
                new Refused(
                    "nobody knows until when %s is to stay in the trash; restore it, then trash it again"
                        .formatted(volume.fullName())));
    if (site.id().moment().isBefore(until)) {
      throw new Refused(
          "%s stays in the trash until %s; if its space is needed now: lumeo lvm volume remove %s --keep-for 0s"
              .formatted(volume.fullName(), until, volume.fullName()));
    }
  }
}
