package io.lumeo.ceph;

import io.lumeo.storage.Change;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.SnapshotNames;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Refused;
import java.util.List;
import java.util.TreeSet;

/// Plans that delete: to the trash, back from it, and for good.
///
/// As in other systems the trash is a name and two tags: Ceph's own takes no snapshots, and those
/// of an image in it cannot be used. What others have put there is shown, restored and removed too.
record TrashPlans(Drafting draft, Witness witness) {
  private static final String TRASH_NAME = "lumeo-trash-";

  void trash(Change.Trash change) throws StorageFailure {
    var volume = removable(change.volume());
    if (change.timeToLive().isNegative()) {
      throw new Refused("nothing stays in the trash for less than no time");
    }
    var until = draft.id().moment().plus(change.timeToLive());
    var tags = new TreeSet<>(volume.label().tags());
    tags.removeIf(OwnTags::isOfTrashTime);
    tags.add(OwnTags.trashUntil(until));
    if (!OwnTags.isInTrash(volume.tags())) {
      tags.add(OwnTags.trash(volume.name()));
      draft.relabel(volume, trashName(volume), tags);
      draft.expect("'%s' is in the trash until %s", volume.name(), until);
    } else if (OwnTags.trashedUntilIn(volume.tags())
        .filter(end -> end.getEpochSecond() <= until.getEpochSecond())
        .isPresent()) {
      draft.note("'%s' is in the trash already", volume.name());
    } else {
      draft.label(volume, volume.label().withTags(tags));
      draft.expect("'%s' stays in the trash until %s and no longer", volume.name(), until);
    }
  }

  private String trashName(Item volume) {
    var brief = TRASH_NAME + draft.id().brief();
    var full = brief + "-" + volume.name();
    return full.length() <= SnapshotNames.PLAIN.longest() ? full : brief;
  }

  void restore(Change.RestoreFromTrash change) throws StorageFailure {
    var volume = draft.touch(change.volume());
    var name =
        OwnTags.trashedNameIn(volume.tags())
            .orElseThrow(() -> new Refused("'%s' is not in the trash".formatted(volume.name())));
    draft.claim(name, volume);
    var tags = new TreeSet<>(volume.label().tags());
    tags.removeIf(OwnTags::isOfTrash);
    if (volume.image().inCephsTrash()) {
      if (!tags.equals(volume.label().tags())) {
        draft.label(volume, volume.label().withTags(tags));
      }
      draft.step(
          "restore '%s' from the trash".formatted(name),
          Step.Action.RESTORE,
          volume,
          "",
          draft.client().rbd("trash", "restore", "--image", name, draft.spec(volume.image().id())));
    } else {
      draft.relabel(volume, name, tags);
    }
    draft.expect("'%s' is back", name);
  }

  /// The clone of an inspection has had its time at once, and so has a copy that never became
  /// whole.
  void purge(Change.Purge change) throws StorageFailure {
    var volume = removable(change.volume());
    if (!volume.tags().contains(OwnTags.VERIFY) && !OwnTags.isArriving(volume.tags())) {
      var until =
          OwnTags.trashedUntilIn(volume.tags())
              .orElseThrow(() ->
                  new Refused(
                      "'%s' is not in the trash; put it there first".formatted(volume.name())));
      if (draft.id().moment().isBefore(until)) {
        throw new Refused("'%s' stays in the trash until %s".formatted(volume.name(), until));
      }
    }
    remove(volume);
  }

  void delete(Change.Delete change) throws StorageFailure {
    var volume = removable(change.volume());
    change.check(volume.name(), volume.tags());
    remove(volume);
  }

  private Item removable(String uuid) throws StorageFailure {
    var volume = draft.touch(uuid);
    if (!volume.isRemovable()) {
      throw new Refused(
          "'%s' lacks the tag lumeo.managed: somebody else made it and may count on it; remove it with rbd"
              .formatted(volume.name()));
    }
    OwnTags.checkNotHeld(volume.name(), volume.tags());
    witness.checkIdle(volume);
    return volume;
  }

  /// Ceph's snapshots cannot outlive their image. So one that has any is emptied and hidden, and
  /// goes with the last of them.
  private void remove(Item volume) throws StorageFailure {
    OwnTags.checkNotRenamedInTrash(volume.name(), volume.label().tags());
    var image = volume.image();
    if (image.inCephsTrash()) {
      removeBy(volume, draft.client().rbd("trash", "rm", "--no-progress", draft.spec(image.id())));
    } else if (volume.isSnapshot() || image.snapshots().isEmpty()) {
      removeBy(volume, Drafting.removal(draft.client(), volume.spec()));
      var holder = draft.listing().imageOf(volume);
      if (volume.isSnapshot() && Listing.isHidden(holder) && image.snapshots().size() == 1) {
        removeBy(holder, Drafting.removal(draft.client(), holder.spec()));
      }
    } else {
      draft.label(volume, Label.hiding(volume.uuid()));
      new SizePlans(draft, witness).shrink(volume, 0);
      draft.renameInCeph(volume, "lumeo-deleted-" + draft.id().brief());
      draft.note("its snapshots stay, and for them an empty image that only rbd shows");
    }
    draft.expect("'%s' is gone", volume.name());
    draft.note("nothing brings it back");
  }

  private void removeBy(Item item, List<String> arguments) {
    draft.step(
        "remove '%s' for good".formatted(item.name()), Step.Action.REMOVE, item, "", arguments);
  }
}
