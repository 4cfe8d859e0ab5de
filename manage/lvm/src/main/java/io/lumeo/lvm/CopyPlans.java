package io.lumeo.lvm;

import io.lumeo.storage.Change.BeginCopy;
import io.lumeo.storage.Change.CompleteCopy;
import io.lumeo.storage.Draft;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.Words;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Plans copies of snapshots from other systems. Each copy is its own thin volume that starts as a
/// snapshot of the previous copy, so complete copies are never rewritten and an interrupted one
/// damages no other.
final class CopyPlans {
  private CopyPlans() {}

  static Draft<Step> begin(Site site, Drafting draft, BeginCopy change) throws StorageFailure {
    var pool = site.volume(change.pool());
    Guards.isAPool(pool);
    Guards.poolAdmits(site, pool);
    zeroesNewBlocks(pool);
    Guards.snapshotNameIsFree(site, change.name());
    Names.checkTagsOfNew(change.tags());
    draft.backUp();
    var base = change.base();
    return base == null ? empty(site, draft, change, pool) : onBase(site, draft, change, base);
  }

  /// Only the snapshot's mapped ranges are written. Without zeroing, the rest of a new block would
  /// expose other volumes' old data.
  private static void zeroesNewBlocks(VolumeRow pool) throws Refused {
    if (!pool.segments().stream().allMatch(SegmentRow::zeroes)) {
      throw new Refused(
          "%1$s does not zero new blocks, so a copy there would show what others have deleted; let it: lvchange --zero y %1$s"
              .formatted(pool.fullName()));
    }
  }

  private static Draft<Step> empty(Site site, Drafting draft, BeginCopy change, VolumeRow pool) {
    long bytes = site.extents(change.sizeBytes()) * site.extentBytes();
    var arguments = new ArrayList<>(List.of("-T", "-V", bytes + "b", "-n", change.name()));
    arguments.addAll(SnapshotPlans.skippedAtBoot(true));
    arguments.addAll(SnapshotPlans.tagsOf(site, tagsOf(change, null), change.origin()));
    arguments.add(pool.fullName());
    return draft
        .step(VolumePlans.made(site, change.name(), Condition.Kind.THIN, arguments))
        .expect("an empty thin volume %s of %s", site.in(change.name()), Words.bytes(bytes))
        .finished();
  }

  private static Draft<Step> onBase(Site site, Drafting draft, BeginCopy change, String uuid)
      throws StorageFailure {
    var base = site.volume(uuid);
    Guards.visible(base);
    Guards.settled(base);
    var copied = OwnTags.copiedIn(base.tags());
    if (copied.isEmpty()
        || OwnTags.isArriving(base.tags())
        || !base.poolUuid().equals(change.pool())) {
      throw new Refused(
          "%s is no whole copy of a snapshot in that pool, so nothing can be built on it"
              .formatted(base.fullName()));
    }
    return draft
        .touching(base)
        .step(
            SnapshotPlans.thinSnapshot(
                site,
                base.name(),
                change.origin(),
                change.name(),
                true,
                false,
                tagsOf(change, copied.get())))
        .expect("a thin volume %s that begins as %s", site.in(change.name()), base.fullName())
        .finished();
  }

  private static SortedSet<String> tagsOf(BeginCopy change, @Nullable String base) {
    var tags = new TreeSet<>(change.tags());
    tags.add(OwnTags.arriving(base));
    tags.add(OwnTags.copy(change.snapshot()));
    tags.add(OwnTags.created(change.createdAt()));
    return tags;
  }

  /// The tag is removed last: it marks the copy as incomplete.
  static Draft<Step> complete(Site site, Drafting draft, CompleteCopy change)
      throws StorageFailure {
    var volume = site.volume(change.volume());
    var name = volume.fullName();
    Guards.visible(volume);
    Guards.settled(volume);
    draft.touching(volume);
    if (!OwnTags.isArriving(volume.tags())) {
      return draft.alreadySo("%s is not about to become a copy".formatted(name));
    }
    Guards.notInUse(volume);
    draft.backUp();
    if (volume.active()) {
      draft.step(VolumePlans.deactivation(volume, volume.name()));
    }
    if (!volume.readOnly()) {
      draft.step(
          Step.of(
                  "let nobody write to %s".formatted(name),
                  LvmCommand.of("lvchange", "--permission", "r", name),
                  new Condition.ReadOnly(volume.uuid(), name))
              .requiring(new Condition.Named(volume.uuid(), volume.name()))
              .undoneBy(LvmCommand.of("lvchange", "--permission", "rw", name)));
    }
    var arriving = new TreeSet<>(volume.tags());
    arriving.removeIf(tag -> !OwnTags.isArriving(List.of(tag)));
    return draft
        .step(VolumePlans.tagging(volume, volume.name(), new TreeSet<>(), arriving))
        .expect("%s is a snapshot, and nobody writes to it", name)
        .finished();
  }
}
