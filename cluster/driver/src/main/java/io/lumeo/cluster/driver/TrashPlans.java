package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.cluster.protocol.VolumeInfo;
import io.lumeo.storage.Change;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.SnapshotNames;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Refused;
import java.time.Instant;
import java.util.List;

/// Plans that delete: to the trash, back from it, and for good. As in other systems the trash is a
/// name and two tags; the masters also stop serving the volume and reserving space for it.
record TrashPlans(Catalogue volumes, Drafting draft) {
  private static final String TRASH_NAME = "lumeo-trash-";

  Drafting trash(Change.Trash change) throws StorageFailure {
    var volume = unheld(change.volume());
    if (change.timeToLive().isNegative()) {
      throw new Refused("nothing stays in the trash for less than no time");
    }
    var until = draft.id().moment().plus(change.timeToLive());
    if (OwnTags.isInTrash(volume.tags())) {
      return sooner(volume, until);
    }
    var tags = List.of(OwnTags.trash(volume.name()), OwnTags.trashUntil(until));
    return draft
        .guarding(volume)
        .step(
            "move '%s' to the trash".formatted(volume.name()),
            new VolumeChange.Update(volume.uuid(), trashName(volume), tags, List.of(), true, null))
        .expect("'%s' is in the trash until %s", volume.name(), until);
  }

  /// What is in the trash may leave it sooner, since somebody needs its space; never later.
  private Drafting sooner(VolumeInfo volume, Instant until) {
    if (OwnTags.trashedUntilIn(volume.tags())
        .filter(end -> end.getEpochSecond() <= until.getEpochSecond())
        .isPresent()) {
      return draft.note("'%s' is in the trash already", volume.name());
    }
    var old = volume.tags().stream().filter(OwnTags::isOfTrashTime).toList();
    return draft
        .guarding(volume)
        .step(
            "change the tags of '%s'".formatted(volume.name()),
            new VolumeChange.Update(
                volume.uuid(), null, List.of(OwnTags.trashUntil(until)), old, null, null))
        .expect("'%s' stays in the trash until %s and no longer", volume.name(), until);
  }

  private String trashName(VolumeInfo volume) {
    var brief = TRASH_NAME + draft.id().brief();
    var full = brief + "-" + volume.name();
    return full.length() <= SnapshotNames.PLAIN.longest() ? full : brief;
  }

  Drafting restore(Change.RestoreFromTrash change) throws StorageFailure {
    var volume = volumes.get(change.volume());
    var name =
        OwnTags.trashedNameIn(volume.tags())
            .orElseThrow(() -> new Refused("'%s' is not in the trash".formatted(volume.name())));
    var tags = volume.tags().stream().filter(OwnTags::isOfTrash).toList();
    return draft
        .guarding(volume)
        .step(
            "restore '%s' from the trash".formatted(name),
            new VolumeChange.Update(volume.uuid(), name, List.of(), tags, false, null))
        .expect("'%s' is back", name);
  }

  /// The clone of an inspection has had its time at once, and so has a copy that never became
  /// whole.
  Drafting purge(Change.Purge change) throws StorageFailure {
    var volume = unheld(change.volume());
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
    OwnTags.checkNotRenamedInTrash(volume.name(), volume.tags());
    return draft.delete(volume).note("nothing brings it back");
  }

  Drafting delete(Change.Delete change) throws StorageFailure {
    var volume = unheld(change.volume());
    change.check(volume.name(), volume.tags());
    OwnTags.checkNotRenamedInTrash(volume.name(), volume.tags());
    return draft.delete(volume).note("nothing brings it back");
  }

  private VolumeInfo unheld(String uuid) throws StorageFailure {
    var volume = volumes.get(uuid);
    OwnTags.checkNotHeld(volume.name(), volume.tags());
    return volume;
  }
}
