package io.lumeo.pools;

import io.lumeo.storage.Change.Delete;
import io.lumeo.storage.Change.Purge;
import io.lumeo.storage.Change.RestoreFromTrash;
import io.lumeo.storage.Change.Trash;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.PlanId;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.Words;
import io.lumeo.thin.Volume;
import java.time.Instant;
import java.util.TreeSet;

/// Plans that delete: to the trash, back from it, and for good. The trash is a name and two tags on
/// the volume itself, so it needs no other record and no data space. Any volume of the pool can go.
record PoolTrash(PoolState state, PoolDrafting draft, PlanId id) {
  private static final String TRASH_NAME = "lumeo-trash-";
  private static final int LONGEST_NAME = 127;

  PoolDrafting trash(Trash change) throws StorageFailure {
    var volume = PoolGuards.removable(state, change.volume());
    draft.touching(volume);
    if (change.timeToLive().isNegative()) {
      throw new Refused("nothing stays in the trash for less than no time");
    }
    var until = id.moment().plus(change.timeToLive());
    if (OwnTags.trashedNameIn(volume.tags()).isPresent()) {
      return sooner(volume, until);
    }
    var name = trashName(volume);
    PoolGuards.nameIsFree(state, name);
    var tags = new TreeSet<>(volume.tags());
    tags.add(OwnTags.trash(volume.name()));
    tags.add(OwnTags.trashUntil(until));
    return draft
        .relabel("move '%s' to the trash".formatted(volume.name()), volume, name, tags)
        .expect("'%s' is in the trash until %s", volume.name(), until)
        .expect("no space is freed before it is purged");
  }

  /// What is in the trash may leave it sooner, since somebody needs its space; never later.
  private PoolDrafting sooner(Volume volume, Instant until) {
    if (OwnTags.trashedUntilIn(volume.tags()).filter(end -> !until.isBefore(end)).isPresent()) {
      return draft.note("'%s' is in the trash already", volume.name());
    }
    var tags = new TreeSet<>(volume.tags());
    tags.removeIf(OwnTags::isOfTrashTime);
    tags.add(OwnTags.trashUntil(until));
    return draft
        .retag(volume, tags)
        .expect("'%s' stays in the trash until %s and no longer", volume.name(), until);
  }

  private String trashName(Volume volume) {
    var brief = TRASH_NAME + id.brief();
    var full = brief + "-" + volume.name();
    return full.length() <= LONGEST_NAME ? full : brief;
  }

  PoolDrafting restore(RestoreFromTrash change) throws StorageFailure {
    var volume = PoolGuards.volume(state, change.volume());
    var name =
        OwnTags.trashedNameIn(volume.tags())
            .orElseThrow(() -> new Refused("'%s' is not in the trash".formatted(volume.name())));
    draft.touching(volume);
    // thin-N is reserved for the device with that id, so it is free.
    if (!volume.name().equals(name) && !name.equals("thin-" + volume.id().value())) {
      if (state.named(name).isPresent()) {
        throw new StorageFailure.AlreadyExists(
            "there is a volume '%s' already; rename that one first, then restore".formatted(name));
      }
      PoolGuards.nameIsFree(state, name);
    }
    var tags = new TreeSet<>(volume.tags());
    tags.removeIf(OwnTags::isOfTrash);
    return draft
        .relabel("restore '%s' from the trash".formatted(name), volume, name, tags)
        .expect("'%s' is back", name);
  }

  PoolDrafting purge(Purge change) throws StorageFailure {
    var volume = PoolGuards.volume(state, change.volume());
    // The client of an inspection may not be gone yet; the step itself waits for it.
    if (!volume.tags().contains(OwnTags.VERIFY)) {
      PoolGuards.notInUse(state, volume);
    }
    OwnTags.checkNotHeld(volume.name(), volume.tags());
    hasHadItsTime(volume);
    return removal(volume);
  }

  PoolDrafting delete(Delete change) throws StorageFailure {
    var volume = PoolGuards.removable(state, change.volume());
    change.check(volume.name(), volume.tags());
    OwnTags.checkNotRenamedInTrash(volume.name(), volume.tags());
    return removal(volume);
  }

  /// Removes a volume that was found to be one that may go.
  private PoolDrafting removal(Volume volume) {
    return draft
        .touching(volume)
        .require("'%s' has %s", volume.name(), OwnTags.inWords(volume.tags()))
        .delete("remove '%s' for good".formatted(volume.name()), volume)
        .expect(
            "'%s' is gone, and what only it holds of its %s",
            volume.name(), Words.bytes(state.mappedBytes(volume)))
        .note("nothing brings it back");
  }

  /// A clone that an inspection left behind has had its time at once, and so has a copy that never
  /// became whole.
  private void hasHadItsTime(Volume volume) throws Refused {
    if (volume.tags().contains(OwnTags.VERIFY) || OwnTags.isArriving(volume.tags())) {
      return;
    }
    if (OwnTags.trashedNameIn(volume.tags()).isEmpty()) {
      throw new Refused("'%s' is not in the trash; put it there first".formatted(volume.name()));
    }
    OwnTags.checkNotRenamedInTrash(volume.name(), volume.tags());
    var until =
        OwnTags.trashedUntilIn(volume.tags())
            .orElseThrow(() ->
                new Refused(
                    "nobody knows until when '%s' is to stay in the trash; restore it, then trash it again"
                        .formatted(volume.name())));
    if (id.moment().isBefore(until)) {
      throw new Refused("'%s' stays in the trash until %s".formatted(volume.name(), until));
    }
  }
}
