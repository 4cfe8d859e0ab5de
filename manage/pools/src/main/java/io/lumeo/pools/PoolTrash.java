package io.lumeo.pools;

import io.lumeo.storage.Change.Delete;
import io.lumeo.storage.Change.Purge;
import io.lumeo.storage.Change.RestoreFromTrash;
import io.lumeo.storage.Change.Trash;
import io.lumeo.storage.Draft;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.PlanId;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.Words;
import java.time.Instant;
import java.util.TreeSet;

/// Plans that delete: to the trash, back from it, and for good. The trash is a name and two tags on
/// the volume itself, so it needs no other record and no data space. Any volume of the pool can go.
final class PoolTrash {
  private static final String TRASH_NAME = "lumeo-trash-";
  private static final int LONGEST_NAME = 127;

  private PoolTrash() {}

  static Draft<PoolStep> trash(PoolState state, PoolDrafting draft, Trash change, PlanId id)
      throws StorageFailure {
    var volume = PoolGuards.removable(state, change.volume());
    draft.touching(volume);
    if (change.timeToLive().isNegative()) {
      throw new Refused("nothing stays in the trash for less than no time");
    }
    var until = id.moment().plus(change.timeToLive());
    if (OwnTags.trashedNameIn(volume.tags()).isPresent()) {
      return sooner(draft, volume, until);
    }
    var name = trashName(id, volume);
    PoolGuards.nameIsFree(state, name);
    var tags = new TreeSet<>(volume.tags());
    tags.add(OwnTags.trash(volume.name()));
    tags.add(OwnTags.trashUntil(until));
    return draft
        .step(
            PoolPlanner.relabelling(
                "move '%s' to the trash".formatted(volume.name()), volume, name, tags))
        .expect("'%s' is in the trash until %s", volume.name(), until)
        .expect("no space is freed before it is purged")
        .finished();
  }

  /// What is in the trash may leave it sooner, since somebody needs its space; never later.
  private static Draft<PoolStep> sooner(PoolDrafting draft, VolumeView volume, Instant until) {
    if (OwnTags.trashedUntilIn(volume.tags()).filter(end -> !until.isBefore(end)).isPresent()) {
      return draft.alreadySo("'%s' is in the trash already", volume.name());
    }
    var tags = new TreeSet<>(volume.tags());
    tags.removeIf(OwnTags::isOfTrashTime);
    tags.add(OwnTags.trashUntil(until));
    return draft
        .step(PoolPlanner.tagging(volume, tags))
        .expect("'%s' stays in the trash until %s and no longer", volume.name(), until)
        .finished();
  }

  private static String trashName(PlanId id, VolumeView volume) {
    var brief = TRASH_NAME + id.brief();
    var full = brief + "-" + volume.name();
    return full.length() <= LONGEST_NAME ? full : brief;
  }

  static Draft<PoolStep> restore(PoolState state, PoolDrafting draft, RestoreFromTrash change)
      throws StorageFailure {
    var volume = PoolGuards.volume(state, change.volume());
    var name =
        OwnTags.trashedNameIn(volume.tags())
            .orElseThrow(() -> new Refused("'%s' is not in the trash".formatted(volume.name())));
    draft.touching(volume);
    // thin-N is reserved for the device with that id, so it is free.
    if (!volume.name().equals(name) && !name.equals("thin-" + volume.id())) {
      if (state.named(name).isPresent()) {
        throw new StorageFailure.AlreadyExists(
            "there is a volume '%s' already; rename that one first, then restore".formatted(name));
      }
      PoolGuards.nameIsFree(state, name);
    }
    var tags = new TreeSet<>(volume.tags());
    tags.removeIf(OwnTags::isOfTrash);
    return draft
        .step(
            PoolPlanner.relabelling(
                "restore '%s' from the trash".formatted(name), volume, name, tags))
        .expect("'%s' is back", name)
        .finished();
  }

  static Draft<PoolStep> purge(PoolState state, PoolDrafting draft, Purge change, PlanId id)
      throws StorageFailure {
    var volume = PoolGuards.volume(state, change.volume());
    // The client of an inspection may not be gone yet; the step itself waits for it.
    if (!volume.tags().contains(OwnTags.VERIFY)) {
      PoolGuards.notInUse(state, volume);
    }
    OwnTags.checkNotHeld(volume.name(), volume.tags());
    hasHadItsTime(volume, id);
    return removal(draft, volume);
  }

  static Draft<PoolStep> delete(PoolState state, PoolDrafting draft, Delete change)
      throws StorageFailure {
    var volume = PoolGuards.removable(state, change.volume());
    change.check(volume.name(), volume.tags());
    wasNotRenamed(volume);
    return removal(draft, volume);
  }

  private static void wasNotRenamed(VolumeView volume) throws Refused {
    if (OwnTags.isInTrash(volume.tags()) && !volume.name().startsWith(TRASH_NAME)) {
      throw new Refused(
          "'%s' was given a name since it went to the trash, so somebody wants it; restore it from there, then trash it again if not"
              .formatted(volume.name()));
    }
  }

  /// Removes a volume that was found to be one that may go.
  static Draft<PoolStep> removal(PoolDrafting draft, VolumeView volume) {
    return draft
        .touching(volume)
        .require("'%s' has the tags %s", volume.name(), String.join(", ", volume.tags()))
        .step(PoolStep.of("remove '%s' for good".formatted(volume.name()), deletion(volume)))
        .expect(
            "'%s' is gone, and what only it holds of its %s",
            volume.name(), Words.bytes(volume.mappedBytes()))
        .note("nothing brings it back")
        .finished();
  }

  static PoolAction.Delete deletion(VolumeView volume) {
    return new PoolAction.Delete(
        volume.uuid(), volume.name(), volume.isSnapshot(), new TreeSet<>(volume.tags()));
  }

  /// A clone that an inspection left behind has had its time at once, and so has a copy that never
  /// became whole.
  private static void hasHadItsTime(VolumeView volume, PlanId id) throws Refused {
    if (volume.tags().contains(OwnTags.VERIFY) || OwnTags.isArriving(volume.tags())) {
      return;
    }
    if (OwnTags.trashedNameIn(volume.tags()).isEmpty()) {
      throw new Refused("'%s' is not in the trash; put it there first".formatted(volume.name()));
    }
    wasNotRenamed(volume);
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
