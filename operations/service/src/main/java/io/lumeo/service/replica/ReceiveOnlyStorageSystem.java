package io.lumeo.service.replica;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.settings.SenderSettings;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.policies.PolicyRunKey;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryBasedMonitoring;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.naming.ReplicaTags;
import io.lumeo.storage.naming.Timeline;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import java.io.Closeable;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A pool as a sender with a restricted key has it: it sees only its own copies, and can add to
/// them but not change, delete or read them. The sender may be hostile. This class forwards nothing
/// by default, so a new method or change is denied until it is allowed here.
///
/// The receiver's retention goes by the copies' dates, so those are checked too: a new copy is not
/// older than the newest one of its volume, and not in the future.
record ReceiveOnlyStorageSystem(StorageSystem system, String sender, InstantSource clock)
    implements StorageSystem {
  private static final Pattern UUID = Pattern.compile("[A-Za-z0-9._-]{1,100}");

  @Override
  public String name() {
    return system.name();
  }

  @Override
  public SystemMonitoring monitoring() {
    return new InventoryBasedMonitoring(this);
  }

  @Override
  public VolumeDataAccess data() {
    return new ReceiveOnlyDataAccess(system, this);
  }

  @Override
  public Closeable keepOpen() throws IOException {
    return system.keepOpen();
  }

  @Override
  public boolean recordsChanges() {
    return system.recordsChanges();
  }

  @Override
  public Inventory inventory() throws StorageException {
    return visible(system.basicInventory());
  }

  @Override
  public Plan plan(Change change) throws StorageException {
    if (change instanceof Change.BeginCopy begin) {
      return system.plan(admit(begin));
    }
    check(change);
    return system.plan(change);
  }

  /// The copy may have been completed since the plan was made.
  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    if (!(plan.change() instanceof Change.BeginCopy)) {
      check(plan.change());
    }
    return system.apply(plan, progress);
  }

  private void check(Change change) throws StorageException {
    switch (change) {
      case Change.SealCopy _, Change.Purge _ -> require(own(change.subject()).isIncompleteCopy());
      case Change.CompleteCopy _ -> checkCompletion(own(change.subject()));
      case Change.ExtendVolume(var copy, _, var fileSystem) ->
          require(own(copy).isIncompleteCopy() && fileSystem == Change.FileSystemResize.LEAVE);
      case Change.SetTags tags -> require(isResultOfComparison(tags));
      default -> throw denied();
    }
  }

  /// A copy that was begun long ago must not become the first of a past period.
  private void checkCompletion(Volume copy) throws StorageException {
    require(copy.isIncompleteCopy());
    var all = system.basicInventory();
    var origin = SnapshotCopier.originOf(copy);
    ReplicaTags.checkNotPromoted(origin, all);
    var date = SnapshotCopier.takenAt(copy);
    for (var other : copiesOf(origin, all)) {
      if (!other.isIncompleteCopy() && !SnapshotCopier.takenAt(other).isBefore(date)) {
        throw tooOld(SnapshotCopier.takenAt(other));
      }
    }
  }

  private static List<Volume> copiesOf(String origin, Inventory all) {
    return all.volumes().stream()
        .filter(one -> origin.equals(one.origin()) && !VolumeTags.isInTrash(one.tags()))
        .toList();
  }

  private static StorageException tooOld(Instant newest) {
    return new StorageException.Refused(
        "the receiver has a copy of a later snapshot of this volume (%s), and accepts no older one; copy a new snapshot, and check the clock"
            .formatted(newest));
  }

  /// Only the sender can compare a copy with its source. No policy deletes a diverged copy.
  private boolean isResultOfComparison(Change.SetTags change) throws StorageException {
    var present = own(change.volume()).tags();
    var changed = Stream.concat(change.add().stream(), change.remove().stream()).toList();
    return changed.equals(List.of(VolumeTags.DIVERGED))
        || (changed.size() == 1
            && VolumeTags.fingerprintIn(change.add()).isPresent()
            && VolumeTags.fingerprintIn(present).isEmpty());
  }

  /// Returns the copy with the receiver's tags and date.
  private Change.BeginCopy admit(Change.BeginCopy change) throws StorageException {
    var all = system.basicInventory();
    var origin = change.origin();
    require(UUID.matcher(origin).matches() && UUID.matcher(change.snapshot()).matches());
    require(all.volume(origin).isEmpty());
    var ofVolume = copiesOf(origin, all);
    if (!ofVolume.stream().allMatch(this::isVisible)) {
      throw new StorageException.Denied(
          "the receiver has copies of this volume that do not belong to '%s'; allow the sender there again, with --adopt"
              .formatted(sender));
    }
    require(change.base() == null || origin.equals(own(change.base()).origin()));
    ReplicaTags.checkNotPromoted(origin, all);
    var takenAt = change.createdAt().truncatedTo(ChronoUnit.SECONDS);
    return new Change.BeginCopy(
        change.pool(),
        change.name(),
        change.sizeBytes(),
        change.base(),
        change.snapshot(),
        origin,
        dateAfter(ofVolume, takenAt),
        tags(change, takenAt));
  }

  /// Snapshots of the same second get consecutive dates, so that their order is that of arrival.
  private Instant dateAfter(List<Volume> copies, Instant takenAt) throws StorageException {
    var date = takenAt;
    for (var copy : copies.stream().filter(one -> !one.isIncompleteCopy()).toList()) {
      var dated = SnapshotCopier.takenAt(copy);
      var run = SnapshotTags.run(copy.tags());
      if (takenAt.isBefore(run == null ? dated : run.scheduledAt())) {
        throw tooOld(dated);
      }
      date = date.isAfter(dated) ? date : dated.plusSeconds(1);
    }
    if (Timeline.isInFuture(date, clock.instant())) {
      throw new StorageException.Refused(
          "the snapshot is dated in the future (%s); check the clocks of both machines"
              .formatted(date));
    }
    return date;
  }

  /// Of the sender's tags, only those that describe the data are kept.
  private SortedSet<String> tags(Change.BeginCopy change, Instant takenAt) {
    var run = new PolicyRunKey(SenderSettings.policyId(sender), takenAt);
    var tags = SnapshotTags.of(run, change.origin(), new TreeSet<>());
    tags.addAll(VolumeTags.withInherited(Set.of(), change.tags()));
    for (var tag : List.of(VolumeTags.CRASH_CONSISTENT, VolumeTags.FREEZE_FAILED)) {
      if (change.tags().contains(tag)) {
        tags.add(tag);
      }
    }
    VolumeTags.sourceSequenceIn(change.tags())
        .ifPresent(sequence -> tags.add(VolumeTags.sourceSequence(sequence)));
    var volume = VolumeTags.copiedVolumeIn(change.tags()).orElse(change.origin());
    tags.add(VolumeTags.copiedFrom(sender, sender + "/" + volume));
    tags.add(ReplicaTags.received(sender));
    return SnapshotTags.withCreationTags(tags, change.name(), true);
  }

  Volume own(String uuid) throws StorageException {
    var found = system.inventory(InventoryScope.of(uuid)).volume(uuid);
    return found.filter(this::isVisible).orElseThrow(this::denied);
  }

  private boolean isVisible(Volume volume) {
    return volume.tags().contains(ReplicaTags.received(sender))
        && !VolumeTags.isInTrash(volume.tags());
  }

  /// Without capabilities and the tags of policies, the sender's agent leaves the pool alone.
  private Inventory visible(Inventory all) {
    return new Inventory(
        all.system(),
        all.takenAt(),
        all.pools().stream().map(ReceiveOnlyStorageSystem::withoutCapabilities).toList(),
        all.volumes().stream()
            .filter(this::isVisible)
            .map(ReceiveOnlyStorageSystem::withoutPolicy)
            .toList(),
        List.of(),
        List.of(),
        all.isStale());
  }

  private static Pool withoutCapabilities(Pool pool) {
    return pool.withCapabilities(Set.of());
  }

  private static Volume withoutPolicy(Volume copy) {
    var tags = new TreeSet<>(copy.tags());
    tags.removeAll(SnapshotTags.ownership(tags));
    return copy.withTags(tags);
  }

  void require(boolean isAllowed) throws StorageException {
    if (!isAllowed) {
      throw denied();
    }
  }

  StorageException denied() {
    return new StorageException.Denied(
        "the SSH key of '%s' may only add copies of its own snapshots; do this on the receiver, or with another key"
            .formatted(sender));
  }
}
