package io.lumeo.lvm.plan;

import io.lumeo.block.StorageException.Busy;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.lvm.health.LvmHealthEvaluator;
import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.lvm.inventory.LvmHostState.VolumeContent;
import io.lumeo.lvm.report.DmTargetStatus;
import io.lumeo.lvm.report.DmTargetStatus.ThinPool;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmReport;
import io.lumeo.lvm.report.LvmSegmentRow;
import io.lumeo.lvm.report.LvmWarning;
import io.lumeo.lvm.report.PhysicalVolumeRow;
import io.lumeo.problem.Message;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.naming.VolumeTags;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/// Safety checks for plans. Each rejects a change that is known to lose data or to fail halfway in
/// LVM.
public final class LvmChangeValidator {
  /// The maximum pool metadata size from lvmthin(7): 15.8125 GiB.
  public static final long MAX_METADATA_BYTES = 16_978_542_592L;

  static final long MIN_METADATA_BYTES = 2L << 20;

  /// The free metadata that LVM requires for a new thin volume, or a quarter of the total if that
  /// is less.
  private static final long METADATA_HEADROOM_BYTES = 4L << 20;

  /// Segment types that grow by appending extents on a known number of devices.
  private static final Pattern EXTENDABLE =
      Pattern.compile("linear|striped|mirror|thin|raid(?:[014]|[56](?:_.*)?|10(?:_near)?)");

  private LvmChangeValidator() {}

  // --- groups

  static void requireWritable(LvmHostState host, LvmReport.VolumeGroup group) throws Refused {
    var row = group.group();
    var name = row.name();
    if (host.report().groups().stream().filter(g -> g.group().name().equals(name)).count() > 1) {
      throw new Refused(
          Message.of(
              "two volume groups are named %s, and LVM cannot distinguish them; rename one:"
                  + " vgrename %s NEWNAME",
              name, row.uuid()));
    }
    if (row.exported()) {
      throw new Refused(Message.of("volume group %s is exported; run vgimport first", name));
    }
    if (row.partial()) {
      throw new Refused(
          Message.of(
              "volume group %s is missing %d of its devices; reattach them first",
              name, Math.max(1, row.missingDevices())));
    }
    if (row.shared()) {
      throw new Refused(
          Message.of(
              "volume group %s is shared with other hosts through lvmlockd; change it with the"
                  + " LVM tools",
              name));
    }
    if (LvmHealthEvaluator.isForeign(row, host.settings().systemId())) {
      throw new Refused(
          Message.of(
              "volume group %s belongs to host %s; change it on that host",
              name, HumanFormat.sanitize(row.systemId())));
    }
    requireNoDuplicates(host, group.devices());
    if (!row.attributes().writable()) {
      throw new Refused(Message.of("volume group %s is read-only; run vgchange -p rw first", name));
    }
  }

  /// LVM refuses to write the metadata of such devices, as it may have chosen the copy.
  static void requireNoDuplicates(LvmHostState host, List<PhysicalVolumeRow> devices)
      throws Refused {
    for (var warning : LvmWarning.parseAll(host.report().messages())) {
      for (var device : devices) {
        if (warning.kind() == LvmWarning.Kind.DUPLICATE && warning.detail().equals(device.uuid())) {
          throw new Refused(
              Message.of(
                  "%s and %s are the same physical volume, and LVM may have chosen the wrong one; detach the copy, or hide it from LVM",
                  device.path(), warning.subject()));
        }
      }
    }
  }

  /// `vgimportclone` assigns new uuids to a cloned volume group and its devices, but not to its
  /// volumes.
  static void requireUniqueUuid(String uuid, List<LvmReport.VolumeGroup> groups) throws Refused {
    if (groups.size() > 1) {
      throw new Refused(
          Message.of(
              "%s and %s are clones of one volume group, so %s is ambiguous; deactivate and"
                  + " vgexport the unused one",
              groups.get(0).group().name(),
              groups.get(1).group().name(),
              HumanFormat.sanitize(uuid)));
    }
  }

  static void checkGroupName(String name) throws Refused {
    if (!name.matches("[a-zA-Z0-9+_.][a-zA-Z0-9+_.-]*")) {
      throw new Refused(Message.of("invalid volume group name '%s'", HumanFormat.sanitize(name)));
    }
  }

  static void requireGroupDevice(LvmPlanContext context, String path) throws Refused {
    LvmNameValidator.checkDevice(path);
    var device = context.group().device(path);
    if (device.isEmpty()) {
      throw new Refused(
          Message.of(
              "%s is not a device of volume group %s; add it first", path, context.groupName()));
    }
    if (!device.get().allocatable()) {
      throw new Refused(
          Message.of("cannot allocate extents on %s: it is missing or not allocatable", path));
    }
  }

  /// LVM would allocate extents beyond the end of the device.
  static void requireNoShrunkDevice(LvmReport.VolumeGroup group) throws Refused {
    for (var device : group.devices()) {
      if (device.allocatable() && device.freeBytes() > 0 && device.unusedBytes() < 0) {
        throw new Refused(
            Message.of(
                "%s has shrunk, so volume group %s counts space that does not exist; restore"
                    + " the device's original size",
                device.path(), group.group().name()));
      }
    }
  }

  static void requireBlankDevice(String path, VolumeContent content) throws Refused {
    if (content.ambivalent() || !content.type().isEmpty()) {
      throw new Refused(
          Message.of(
              "%s contains %s; if its data is not needed, erase it with wipefs -a",
              path,
              content.ambivalent()
                  ? Message.of("multiple signatures")
                  : Message.of("a signature: %s", content.type())));
    }
    if (content.mounted()) {
      throw new Refused(Message.of("%s is mounted; unmount it first", path));
    }
  }

  // --- volumes

  /// Checks that a volume can be changed directly.
  ///
  /// @throws Refused if it is hidden or private
  public static void requireVisible(LogicalVolumeRow volume) throws Refused {
    if (volume.hidden() || volume.role().contains("private")) {
      throw new Refused(
          Message.of(
              "cannot change %s: it is part of another volume or is being merged",
              volume.fullName()));
    }
  }

  static void requireStable(LogicalVolumeRow volume) throws Refused {
    if (volume.converting()) {
      throw new Refused(
          Message.of(
              "%s is being converted; wait until lvs shows that the conversion has finished",
              volume.fullName()));
    }
    if (hasMerge(volume)) {
      throw new Refused(
          Message.of("%s has a pending or running merge", volume.fullName()),
          RemedyAction.ACTIVATE_VOLUME
              .of(volume.fullName())
              .withInstruction("to complete the merge, unmount it and run: {command}"));
    }
    if (volume.mergeFailed()) {
      throw new Refused(
          Message.of(
              "a merge into %s has failed; check the kernel log before changing it",
              volume.fullName()));
    }
    if (volume.suspended().isYes()) {
      throw new Refused(
          Message.of(
              "%s is suspended and all access blocks; find the cause, then run dmsetup resume",
              volume.fullName()));
    }
  }

  /// Whether a merge into the volume is pending or running. For thin volumes, only `lv_attr` shows
  /// this.
  static boolean hasMerge(LogicalVolumeRow volume) {
    return volume.merging() || volume.attributes().isMergingOrigin();
  }

  static void requireNotInUse(LogicalVolumeRow volume) throws Busy {
    if (volume.open().isYes()) {
      boolean isEncrypted = VolumeTags.keyFileIn(volume.tags()).isPresent();
      throw new Busy(
          Message.of("%s is in use", volume.fullName()),
          isEncrypted
              ? RemedyAction.LOCK_VOLUME
                  .of(volume.fullName())
                  .withInstruction("unmount it and lock it: {command}")
              : Remedy.manual("unmount it and stop the processes that have it open"));
    }
  }

  /// Checks that a volume can be replicated. A delta omits data outside the pool, but an external
  /// origin shows through the holes of a volume and of all its snapshots.
  ///
  /// @throws Refused if it is hidden or a pool
  /// @throws Unsupported if it is not thin or has an external origin
  public static void requireCopyable(LvmPlanContext context, LogicalVolumeRow volume)
      throws Refused, Unsupported {
    requireVisible(volume);
    requireNotPool(volume);
    if (!volume.isThin()) {
      throw new Unsupported(
          Message.of(
              "%s is not thin, and changes are tracked only for thin snapshots; copy its files"
                  + " instead",
              volume.fullName()));
    }
    var origin = context.group().volume(volume.origin());
    while (origin.isPresent()) {
      if (!origin.get().poolUuid().equals(volume.poolUuid())) {
        throw new Unsupported(
            Message.of(
                "%s depends on external origin %s, which is not transferred; copy the external"
                    + " origin first",
                volume.fullName(), origin.get().fullName()));
      }
      origin = context.group().volume(origin.get().origin());
    }
  }

  /// Checks that a volume is not a thin pool.
  ///
  /// @throws Refused if it is one
  public static void requireNotPool(LogicalVolumeRow volume) throws Refused {
    if (volume.isThinPool()) {
      throw new Refused(Message.of("%s is a thin pool, not a volume", volume.fullName()));
    }
  }

  static void requireThinPool(LogicalVolumeRow volume) throws Refused {
    if (!volume.isThinPool()) {
      throw new Refused(Message.of("%s is not a thin pool", volume.fullName()));
    }
  }

  static void requireManaged(LogicalVolumeRow volume) throws Refused {
    if (!volume.tags().contains(VolumeTags.MANAGED)) {
      throw new Refused(
          Message.of(
              "cannot remove %s: it was not created by Lumeo (no tag %s)",
              volume.fullName(), VolumeTags.MANAGED));
    }
  }

  static void requireNoClassicSnapshots(LvmPlanContext context, LogicalVolumeRow volume)
      throws Refused {
    var snapshots = context.classicSnapshotsOf(volume);
    if (!snapshots.isEmpty() || volume.hasClassicSnapshots()) {
      throw new Refused(
          Message.of(
              "%s has classic snapshots, which would be removed with it; remove them first",
              volume.fullName()));
    }
  }

  /// LVM refuses this only after the plan's first steps have been done.
  static void checkOnlineExtension(LvmPlanContext context, LogicalVolumeRow volume) throws Refused {
    boolean hasSnapshots =
        volume.hasClassicSnapshots() || !context.classicSnapshotsOf(volume).isEmpty();
    if (hasSnapshots && volume.active()) {
      throw new Refused(
          Message.of(
              "cannot extend %s while it is active and has classic snapshots; remove the"
                  + " snapshots or deactivate it",
              volume.fullName()));
    }
  }

  /// A volume with the allocation policy `contiguous` can only use the free extents directly after
  /// it.
  static void checkContiguousSpace(
      LvmPlanContext context, LogicalVolumeRow volume, LvmExtentRequirement demand)
      throws OutOfSpace {
    boolean isContiguous = volume.attributes().isContiguous(context.group().group().attributes());
    var adjacentFree = isContiguous ? context.freeExtentsAfter(volume) : OptionalLong.empty();
    if (adjacentFree.isPresent() && demand.physicalExtents() > adjacentFree.getAsLong()) {
      long free = adjacentFree.getAsLong();
      throw new OutOfSpace(
          Message.of(
              "%s must be contiguous, but only %s of the required %s is free directly after it"
                  + " on the device; change the allocation policy: lvchange --alloc normal %s",
              volume.fullName(),
              context.formatSize(free),
              context.formatSize(demand.physicalExtents()),
              volume.fullName()),
          (demand.physicalExtents() - free) * context.extentBytes());
    }
  }

  /// Compares in extents, so that a size that was rounded up can be requested again.
  static void requireNoShrink(LvmPlanContext context, Message name, long nowBytes, long wantedBytes)
      throws Refused {
    if (context.extents(wantedBytes) < context.extents(nowBytes)) {
      throw new Refused(
          Message.of(
              "%s is %s and cannot be shrunk, because that would lose data",
              name, HumanFormat.bytes(nowBytes)));
    }
  }

  static void requireExtendable(String name, LvmSegmentRow last) throws Unsupported {
    if (!EXTENDABLE.matcher(last.type()).matches()) {
      throw new Unsupported(
          Message.of(
              "%s has type %s, which Lumeo cannot extend; use lvextend",
              name, HumanFormat.sanitize(last.type())));
    }
  }

  // --- snapshots

  /// Checks that a snapshot is valid.
  ///
  /// @throws Refused if it has overflowed
  public static void requireValidSnapshot(LogicalVolumeRow snapshot) throws Refused {
    if (snapshot.snapshotInvalid()) {
      throw new Refused(
          Message.of(
              "snapshot %s has overflowed and its content is permanently lost; remove it",
              snapshot.fullName()));
    }
  }

  static void rejectStoreForThin(LogicalVolumeRow origin) throws Refused {
    if (origin.isThin()) {
      throw new Refused(
          Message.of(
              "%s is thin, and specifying a store size would create a classic snapshot, which"
                  + " is slow and can overflow; omit the store size",
              origin.fullName()));
    }
  }

  static void checkClassicOrigin(LogicalVolumeRow origin) throws Refused {
    if (origin.isClassicSnapshot()) {
      throw new Refused(
          Message.of("%s is a classic snapshot, which LVM cannot snapshot", origin.fullName()));
    }
    if (origin.layout().contains("cache") && origin.layout().contains("pool")) {
      throw new Refused(Message.of("%s is a cache pool, not a volume", origin.fullName()));
    }
  }

  static void requireNotCachedThin(LvmPlanContext context, LogicalVolumeRow origin)
      throws Unsupported {
    if (origin.isCached() && context.group().uncached(origin).isThin()) {
      throw new Unsupported(
          Message.of(
              "%1$s is a cached thin volume, which does not support thin snapshots; cache its"
                  + " pool instead, after running: lvconvert --uncache %1$s",
              origin.fullName()));
    }
  }

  /// Older LVM versions fail halfway, report that the cache needs repair, and leave the store
  /// behind.
  static void checkCacheSnapshotSupport(LvmPlanContext context, LogicalVolumeRow origin)
      throws Unsupported {
    var version = context.inputs().version();
    if (context.group().hasCacheVolume(origin) && version != null && !version.isAtLeast(2, 3, 24)) {
      throw new Unsupported(
          Message.of(
              "%s is cached with --cachevol, which LVM %s cannot snapshot; cache it with"
                  + " --cachepool, or upgrade LVM to 2.03.24",
              origin.fullName(), version));
    }
  }

  static void requireSnapshotOf(LogicalVolumeRow snapshot, LogicalVolumeRow volume) throws Refused {
    boolean sharesStorage =
        snapshot.isClassicSnapshot()
            ? snapshot.origin().equals(volume.name())
            : snapshot.isThin() && snapshot.poolUuid().equals(volume.poolUuid());
    if (!sharesStorage
        || !snapshot.originUuid().equals(volume.uuid())
        || VolumeTags.isIncompleteCopy(snapshot.tags())) {
      throw new Refused(
          Message.of(
              "%s is not known to be a snapshot of %s; clone it instead",
              snapshot.fullName(), volume.fullName()));
    }
  }

  /// LVM merges a damaged classic snapshot without complaint, which destroys the origin.
  static void requireIntactStore(LogicalVolumeRow snapshot) throws Refused {
    requireValidSnapshot(snapshot);
    if (!snapshot.isClassicSnapshot() || snapshot.hasIntactStore()) {
      return;
    }
    throw new Refused(
        snapshot.active()
            ? Message.of(
                "the store of %s (the snapshot's space for changed blocks) is full or"
                    + " truncated, and merging it could destroy its origin; copy the readable"
                    + " files out of the snapshot instead",
                snapshot.fullName())
            : Message.of(
                "%s is inactive, so its copy-on-write area cannot be checked; activate its origin first",
                snapshot.fullName()));
  }

  /// `lvremove` also removes the thin volumes that read through a volume.
  static void requireNotExternalOrigin(LogicalVolumeRow volume) throws Refused {
    if (volume.role().contains("extthinorigin")) {
      throw new Refused(
          Message.of(
              "%s is the external origin of other volumes, which would be removed with it; remove them first",
              volume.fullName()));
    }
  }

  // --- thin pools

  /// LVM records the deletion of a thin volume even if the pool rejects it. Their transaction ids
  /// then differ, and no volume of the pool can be activated.
  static void checkPoolAllowsDeletion(LvmPlanContext context, LogicalVolumeRow volume)
      throws Refused {
    var pool = context.group().volume(volume.pool());
    if (pool.isPresent()) {
      requireHealthyPool(context.host(), pool.get());
    }
  }

  /// Checks that a thin pool accepts changes.
  ///
  /// @throws Refused if it has failed, needs a check, is read-only or has a transaction id mismatch
  public static void requireHealthyPool(LvmHostState host, LogicalVolumeRow pool) throws Refused {
    requireExtendableMetadata(host, pool);
    var kernel = host.status().get(pool.uuid());
    if (pool.healthStatus().equals("metadata_read_only")
        || (kernel instanceof ThinPool running && running.mode() == ThinPool.Mode.READ_ONLY)) {
      throw new Refused(
          Message.of(
              "the metadata of %s is read-only because it is full or could not be written;"
                  + " extend the metadata, or deactivate and repair the pool",
              pool.fullName()));
    }
    if (kernel instanceof ThinPool running && !host.isUsedExternally(pool)) {
      checkTransactionId(pool, running);
    }
  }

  /// LVM and the kernel each count thin volume creations and deletions. A mismatch means that one
  /// is stale, as after `vgcfgrestore`.
  private static void checkTransactionId(LogicalVolumeRow pool, ThinPool running) throws Refused {
    for (var segment : pool.segments()) {
      var recorded = segment.transactionId();
      if (recorded.isPresent() && recorded.getAsLong() != running.transactionId()) {
        throw new Refused(
            Message.of(
                "%s has transaction id %d, but LVM expects %d and will reject changes; if this"
                    + " persists, restore the matching metadata: vgcfgrestore --list %s",
                pool.fullName(), running.transactionId(), recorded.getAsLong(), pool.group()));
      }
    }
  }

  /// Allows read-only metadata, since extending it may be the fix.
  static void requireExtendableMetadata(LvmHostState host, LogicalVolumeRow pool) throws Refused {
    var kernel = host.status().get(pool.uuid());
    if (host.needsCheck(pool)) {
      throw new Refused(
          Message.of(
              "the metadata of %s must be checked before any change; deactivate and repair the pool",
              pool.fullName()));
    }
    if (kernel instanceof DmTargetStatus.Failed || pool.healthStatus().equals("failed")) {
      throw new Refused(
          Message.of("%s has failed; deactivate it and repair its metadata", pool.fullName()));
    }
  }

  static void requireInactivePool(LvmPlanContext context, LogicalVolumeRow pool) throws Refused {
    for (var volume : context.group().volumes()) {
      boolean inside = volume.pool().equals(pool.name()) || volume.uuid().equals(pool.uuid());
      if (inside && volume.active()) {
        throw new Refused(
            Message.of(
                "cannot repair the pool while %s is active; unmount and deactivate it",
                volume.fullName()));
      }
    }
  }

  /// Each repair sets the old metadata aside; a second would pass off the first repair's result as
  /// the original.
  static void requireNoPriorRepair(LvmPlanContext context, LogicalVolumeRow pool) throws Refused {
    for (var volume : context.group().volumes()) {
      if (volume.name().matches(Pattern.quote(pool.name()) + "_meta[0-9]+")) {
        throw new Refused(
            Message.of(
                "%s was repaired before, and %s holds its old metadata; compare both with"
                    + " thin_dump before repairing again",
                pool.fullName(), volume.fullName()));
      }
    }
  }

  /// Anticipates LVM's own refusal of a new thin volume or snapshot: see `pool_below_threshold` of
  /// lvm2.
  static void checkPoolAcceptsVolume(LvmPlanContext context, LogicalVolumeRow pool)
      throws Refused, OutOfSpace {
    requireHealthyPool(context.host(), pool);
    if (context.host().isUsedExternally(pool)) {
      throw new Refused(
          Message.of(
              "another program, such as containerd or Docker, keeps its own thin devices in"
                  + " %s, and LVM's devices would collide with them; use another pool",
              pool.fullName()));
    }
    int threshold =
        context.host().settings().ruleFor(pool, context.group().group()).thresholdPercent();
    double data = pool.dataPercent().orElse(0);
    double metadata = pool.metadataPercent().orElse(0);
    if (pool.healthStatus().equals("out_of_data") || data >= 100) {
      throw new OutOfSpace(
          Message.of("%s is out of data space; extend the pool first", pool.fullName()), 1);
    }
    if (data > threshold) {
      throw new OutOfSpace(
          Message.of(
              "%s is %s %% full, above LVM's threshold of %d %% for new thin volumes; extend"
                  + " the pool first",
              pool.fullName(), tenths(data), threshold),
          1);
    }
    double free = pool.metadataBytes() * (100 - metadata) / 100;
    double wanted = Math.min(pool.metadataBytes() / 4.0, METADATA_HEADROOM_BYTES);
    if (metadata > threshold || (pool.metadataPercent().isPresent() && free < wanted)) {
      throw new OutOfSpace(
          Message.of(
              "the metadata of %s is %s %% full, too full for a new thin volume; extend it first",
              pool.fullName(), tenths(metadata)),
          1);
    }
  }

  private static String tenths(double percent) {
    return String.format(Locale.ROOT, "%.1f", percent);
  }

  /// Applies [#checkPoolAcceptsVolume] to the pool of a volume, if it is thin.
  static void checkPoolAcceptsSnapshot(LvmPlanContext context, LogicalVolumeRow volume)
      throws Refused, OutOfSpace {
    var pool = context.group().volume(volume.pool());
    if (pool.isPresent()) {
      checkPoolAcceptsVolume(context, pool.get());
    }
  }

  static void checkMetadataSize(long bytes) throws Refused {
    if (bytes < MIN_METADATA_BYTES || bytes > MAX_METADATA_BYTES) {
      throw new Refused(
          Message.of(
              "the pool metadata size must be between %s and %s, not %s",
              HumanFormat.bytes(MIN_METADATA_BYTES),
              HumanFormat.bytes(MAX_METADATA_BYTES),
              HumanFormat.bytes(bytes)));
    }
  }

  static void checkChunkSize(long bytes) throws Refused {
    if (bytes < 64 << 10 || bytes > 1 << 30 || bytes % (64 << 10) != 0) {
      throw new Refused(
          Message.of(
              "the chunk size must be a multiple of 64 KiB up to 1 GiB, not %s",
              HumanFormat.bytes(bytes)));
    }
  }

  // --- file systems

  static void requireTool(LvmPlanInputs inputs, String tool, String packageName)
      throws Unsupported {
    if (inputs.missingTools().contains(tool)) {
      throw new Unsupported(
          Message.of("%s is not installed on the host; install %s first", tool, packageName));
    }
  }
}
