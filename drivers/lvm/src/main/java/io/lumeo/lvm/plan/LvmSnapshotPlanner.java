package io.lumeo.lvm.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.problem.Message;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change.CreateClone;
import io.lumeo.storage.plan.Change.CreateSnapshot;
import io.lumeo.storage.plan.Change.ExtendSnapshotStore;
import io.lumeo.storage.plan.Change.StoreSize;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.PlanBuilder.NameAndTags;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Plans for snapshots and clones.
///
/// They freeze only [io.lumeo.lvm.inventory.LayeredMountFinder]. LVM freezes a file system directly
/// on the origin, where an earlier manual freeze makes the snapshot fail half-built.
record LvmSnapshotPlanner(LvmPlanContext context, LvmPlanBuilder builder) {
  /// Beyond this number, classic snapshots noticeably slow down writes to their origin.
  private static final int MANY_CLASSIC_SNAPSHOTS = 2;

  ExecutablePlan<LvmPlanStep> create(CreateSnapshot change) throws StorageException {
    var origin = requireOrigin(change.volume());
    var naming = builder.newSnapshot(origin.uuid(), change.name(), change.tags());
    if (change.store() != null) {
      return planClassic(change, naming, origin, change.store());
    }
    if (!origin.isThin()) {
      throw new Refused(
          Message.of(
              "%s is not thin, so its snapshot needs a store for changed blocks; specify the"
                  + " store size",
              origin.fullName()));
    }
    return planThin(origin, naming, change.active(), change.readOnly(), Message.of("snapshot"))
        .build();
  }

  private LogicalVolumeRow requireOrigin(String uuid) throws StorageException {
    var origin = context.volume(uuid);
    LvmChangeValidator.requireVisible(origin);
    LvmChangeValidator.requireNotPool(origin);
    LvmChangeValidator.checkClassicOrigin(origin);
    LvmChangeValidator.requireNotCachedThin(context, origin);
    LvmChangeValidator.requireStable(origin);
    return origin;
  }

  private LvmPlanBuilder planThin(
      LogicalVolumeRow source, NameAndTags naming, boolean active, boolean readOnly, Message kind)
      throws StorageException {
    LvmChangeValidator.checkPoolAcceptsSnapshot(context, source);
    return builder
        .backUp()
        .frozenStep(thinSnapshotStep(context, source.name(), naming, active, readOnly))
        .expect("a thin %s %s of %s", kind, context.qualify(naming.storedName()), source.fullName())
        .expect("no data space is used until either volume is written to")
        .note(
            active
                ? "active now, but not after a reboot"
                : "left inactive: activate it to read it");
  }

  /// The step that creates a thin snapshot. `sourceName` is the source's name when the step runs.
  static LvmPlanStep thinSnapshotStep(
      LvmPlanContext context,
      String sourceName,
      NameAndTags naming,
      boolean active,
      boolean readOnly) {
    var name = naming.storedName();
    var arguments = new ArrayList<>(List.of("-s"));
    arguments.addAll(activationSkipOptions(active));
    if (readOnly) {
      arguments.add("-pr");
    }
    arguments.addAll(List.of("-n", name));
    arguments.addAll(addTagOptions(context, naming.tags()));
    arguments.add(context.qualify(sourceName));
    var title = Message.of("take the thin snapshot %s", context.qualify(name));
    return LvmVolumePlanner.createStep(
        context, title, name, PlanStepCondition.CreatedVolumeKind.THIN, arguments);
  }

  /// The `lvcreate` options for a volume that shares another's file system UUID and label: if
  /// activated at boot, it could be mounted instead.
  ///
  /// @param active whether it is activated this once
  static List<String> activationSkipOptions(boolean active) {
    return active ? List.of("-ky", "-K") : List.of("-ky");
  }

  private ExecutablePlan<LvmPlanStep> planClassic(
      CreateSnapshot change, NameAndTags naming, LogicalVolumeRow origin, StoreSize size)
      throws StorageException {
    LvmChangeValidator.rejectStoreForThin(origin);
    LvmChangeValidator.checkCacheSnapshotSupport(context, origin);
    var store = CowStoreSizer.of(origin.sizeBytes(), context.extentBytes());
    long extents = store.extents(size);
    context.checkFreeSpace(extents, List.of());
    var snapshots = context.classicSnapshotsOf(origin);
    if (snapshots.size() >= MANY_CLASSIC_SNAPSHOTS) {
      builder.note(
          "%s already has %d classic snapshots; the first write to a block copies it once"
              + " for each snapshot",
          origin.fullName(), snapshots.size());
    }
    if (!change.active()) {
      builder.note("a classic snapshot is active whenever its origin is");
    }
    warnIfAmbiguousAtBoot(context, builder, origin);
    if (extents == store.maxExtents()) {
      builder.note("the store can hold all of the origin, so it cannot overflow");
    }
    return builder
        .require(
            "%s has %s free for the snapshot's copy-on-write store",
            context.groupName(), context.formatSize(extents))
        .backUp()
        .frozenStep(classicSnapshotStep(context, origin, naming, extents, change.readOnly()))
        .expect(
            "a classic snapshot %s of %s", context.qualify(naming.storedName()), origin.fullName())
        .expect(
            "%s: %d extents (%s) will be allocated by the snapshot for its store of changed blocks",
            context.groupName(), extents, context.formatSize(extents))
        .note(
            "while the snapshot exists, %s can be extended only when inactive; if the"
                + " copy-on-write store fills, the snapshot is lost",
            origin.fullName())
        .build();
  }

  /// Warns if the host could take a classic snapshot for its origin: see
  /// [io.lumeo.lvm.health.BootReferenceFinder].
  static void warnIfAmbiguousAtBoot(
      LvmPlanContext context, LvmPlanBuilder builder, LogicalVolumeRow origin) {
    var reference = context.inputs().bootReference();
    if (reference != null) {
      builder.note(
          "%s will also match the snapshot, which may be used instead of %s at boot;"
              + " replace that reference with %s",
          reference, origin.fullName(), context.device(origin.name()));
    }
  }

  /// The step that creates a classic snapshot.
  static LvmPlanStep classicSnapshotStep(
      LvmPlanContext context,
      LogicalVolumeRow origin,
      NameAndTags naming,
      long extents,
      boolean readOnly) {
    var name = naming.storedName();
    var arguments = new ArrayList<>(List.of("-s", "-l", Long.toString(extents)));
    if (readOnly) {
      arguments.add("-pr");
    }
    arguments.addAll(List.of("-n", name));
    arguments.addAll(addTagOptions(context, naming.tags()));
    arguments.addAll(List.of("--addtag", VolumeTags.sequence(context.group().group().sequence())));
    arguments.add(origin.fullName());
    var title = Message.of("take the classic snapshot %s", context.qualify(name));
    return LvmVolumePlanner.createStep(
        context, title, name, PlanStepCondition.CreatedVolumeKind.CLASSIC_SNAPSHOT, arguments);
  }

  /// The options that add these tags. A snapshot of an encrypted volume inherits its key tag.
  static List<String> addTagOptions(LvmPlanContext context, Collection<String> tags) {
    var all = new TreeSet<>(tags);
    var origin = VolumeTags.originIn(tags).orElse("");
    context.group().volumes().stream()
        .filter(volume -> volume.uuid().equals(origin))
        .flatMap(volume -> VolumeTags.keyFileIn(volume.tags()).stream())
        .map(VolumeTags::keyFile)
        .forEach(all::add);
    return all.stream().flatMap(tag -> Stream.of("--addtag", tag)).toList();
  }

  ExecutablePlan<LvmPlanStep> createClone(CreateClone change) throws StorageException {
    var source = requireOrigin(change.source());
    var naming = builder.newClone(change);
    if (!source.isThin()) {
      throw new Unsupported(
          Message.of(
              "cannot clone %s: it is not thin; copy it to a new volume instead",
              source.fullName()));
    }
    return planThin(source, naming, change.active(), false, Message.of("clone"))
        .note(
            "the clone has its source's file system UUID; to activate it at boot, give it"
                + " a new UUID, then run: %s",
            RemedyAction.MAINTAIN_LVM.of("autoactivate", context.qualify(change.name())).command())
        .build();
  }

  ExecutablePlan<LvmPlanStep> extendStore(ExtendSnapshotStore change) throws StorageException {
    var snapshot = context.volume(change.snapshot());
    LvmChangeValidator.requireVisible(snapshot);
    if (!snapshot.isClassicSnapshot()) {
      throw new Refused(
          Message.of(
              "%s is not a classic snapshot and has no store of changed blocks to extend",
              snapshot.fullName()));
    }
    LvmChangeValidator.requireValidSnapshot(snapshot);
    LvmChangeValidator.requireStable(snapshot);
    LvmChangeValidator.requireNoShrink(
        context,
        Message.of("the store of %s", snapshot.fullName()),
        snapshot.sizeBytes(),
        change.sizeBytes());
    var store = CowStoreSizer.of(snapshot, context.extentBytes());
    long now = context.extents(snapshot.sizeBytes());
    long extents = Math.min(context.extents(change.sizeBytes()), store.maxExtents());
    builder.affects(snapshot);
    if (extents <= now) {
      return builder.noChange(
          Message.of(
              "the store of %s already has this size or its maximum size", snapshot.fullName()));
    }
    context.checkFreeSpace(extents - now, List.of());
    var title =
        Message.of(
            "extend the store of %s to %s", snapshot.fullName(), context.formatSize(extents));
    return builder
        .backUp()
        .step(VolumeGrowthPlanner.extendStep(context, title, snapshot, extents))
        .expect(
            "%s: %d extents (%s) will be allocated",
            context.groupName(), extents - now, context.formatSize(extents - now))
        .note("the store cannot be shrunk afterwards")
        .build();
  }
}
