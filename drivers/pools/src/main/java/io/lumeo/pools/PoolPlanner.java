package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Message;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.naming.SnapshotAliasMapper;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.Activate;
import io.lumeo.storage.plan.Change.CreateClone;
import io.lumeo.storage.plan.Change.CreateSnapshot;
import io.lumeo.storage.plan.Change.CreateVolume;
import io.lumeo.storage.plan.Change.ExtendPoolData;
import io.lumeo.storage.plan.Change.ExtendPoolMetadata;
import io.lumeo.storage.plan.Change.ExtendVolume;
import io.lumeo.storage.plan.Change.FileSystemResize;
import io.lumeo.storage.plan.Change.Rename;
import io.lumeo.storage.plan.Change.RollBack;
import io.lumeo.storage.plan.Change.SetTags;
import io.lumeo.storage.plan.Change.Trim;
import io.lumeo.storage.plan.DriverCapabilities;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.TrashPlanner;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/// Plans one change to a Lumeo pool. Planning is a pure function of the state, change and plan ID,
/// so a plan is validated by rebuilding it before its first step.
final class PoolPlanner {
  private static final int METADATA_BLOCK_BYTES = 4096;
  private static final Message NOT_MOUNTED =
      Message.of(
          "the volume is not mounted on this host; mount it, or extend only the volume and grow"
              + " the file system where it is mounted");
  private static final Message NO_ENCRYPTION =
      Message.of(
          "a Lumeo pool does not encrypt or hold keys; an encrypted volume is unlocked where it is mounted");
  private static final DriverCapabilities CAPABILITIES =
      DriverCapabilities.of(
              Message.of("a Lumeo pool"),
              Set.of(
                  StorageCapability.THIN_SNAPSHOT,
                  StorageCapability.ATOMIC_SNAPSHOTS,
                  StorageCapability.CLONE,
                  StorageCapability.ROLL_BACK,
                  StorageCapability.TRIM,
                  StorageCapability.TRASH,
                  StorageCapability.SHRINK,
                  StorageCapability.GRANTS,
                  StorageCapability.HOLDERS,
                  StorageCapability.ERROR_LOG,
                  StorageCapability.POOL_MESSAGES,
                  StorageCapability.EXTEND_DATA,
                  StorageCapability.EXTEND_METADATA))
          .refusing(
              StorageCapability.CLASSIC_SNAPSHOT,
              Message.of(
                  "a Lumeo pool has only thin snapshots, which need no copy-on-write store; omit the"
                      + " store size"))
          .refusing(StorageCapability.GROW_FILE_SYSTEM, NOT_MOUNTED)
          .refusing(StorageCapability.HOST_ENCRYPTION, NO_ENCRYPTION)
          .refusing(
              StorageCapability.CREATE_POOL,
              Message.of("a Lumeo pool cannot contain other pools"),
              RemedyAction.CREATE_POOL
                  .of()
                  .withInstruction("create a separate pool with '{command}'"))
          .refusing(
              StorageCapability.REPAIR_METADATA,
              Message.of("a Lumeo pool cannot be repaired while it is open"),
              RemedyAction.CHECK_POOL
                  .of()
                  .withInstruction("stop the process that has the pool open and run '{command}'"))
          .refusing(
              StorageCapability.ADD_DEVICES,
              Message.of(
                  "a Lumeo pool has exactly one data device and one metadata device; extend"
                      + " those devices instead"))
          .refusing(
              StorageCapability.RESTORE_METADATA,
              Message.of(
                  "a Lumeo pool has no metadata backups; roll volumes back to their snapshots instead"));

  private final PoolState state;
  private final PoolSummary pool;
  private final PlanId id;
  private final PoolPlanBuilder builder;

  PoolPlanner(PoolState state, PlanId id, List<String> options) {
    this.state = state;
    this.pool = state.pool();
    this.id = id;
    this.builder = new PoolPlanBuilder(state, id, options);
  }

  PoolPlanBuilder plan(Change change) throws StorageException {
    CAPABILITIES.check(change);
    // This property is how a pool stops being read-only, and activating changes nothing.
    if (!(change.properties().has(PropertyTable.READ_ONLY)
        || change instanceof Change.ClearErrors
        || change instanceof Change.UpdateHolders
        || change instanceof Activate)) {
      PoolChangeValidator.requireWritable(pool);
    }
    builder.checkContent(change);
    builder.checkNotAttached(change);
    var trash = new TrashPlanner<>(builder);
    return switch (change) {
      case CreateVolume c -> createVolume(c);
      case CreateSnapshot c -> createSnapshots(List.of(c));
      case Change.CreateSnapshots c -> createSnapshots(c.snapshots());
      case CreateClone c -> createClone(c);
      case ExtendVolume c -> extendVolume(c);
      case ExtendPoolData c -> extendData(c);
      case ExtendPoolMetadata c -> extendMetadata(c);
      case RollBack c -> rollBack(c);
      case Trim c -> trim(c);
      case Activate c -> activate(c);
      case Rename c -> builder.rename(c);
      case SetTags c -> builder.setTags(c);
      case Change.SetGrants c -> builder.setGrants(c);
      case Change.Trash c -> trash.trash(c);
      case Change.RestoreFromTrash c -> trash.restore(c);
      case Change.Purge c -> trash.purge(c);
      case Change.Delete c -> trash.delete(c);
      case Change.ShrinkVolume c -> shrinkVolume(c);
      case Change.SetProperties c -> c.isOfPool() ? configure(c) : setProperties(c);

      case Change.SendPoolMessage c -> sendMessage(c);
      case Change.UpdateHolders c -> updateHolders(c);
      case Change.ClearErrors c -> clearErrors(c);
      case Change.ResolveDamage c ->
          builder.step(
              Message.of(
                  "declare %s of '%s' valid",
                  DamageMark.describe(c.ranges()),
                  PoolChangeValidator.requireVolume(state, c.volume()).name()),
              new PoolAction.ResolveDamage(c.volume(), c.ranges(), c.includesUnreadable()));
      case Change.BeginCopy c -> new PoolReplicationPlanner(state, builder).begin(c);
      case Change.SealCopy c -> new PoolReplicationPlanner(state, builder).seal(c.volume(), false);
      case Change.CompleteCopy c ->
          new PoolReplicationPlanner(state, builder).seal(c.volume(), true);
      default -> throw CAPABILITIES.unsupported(change);
    };
  }

  /// Whether a change needs the pool's lock. These need none: each is one step that the engine
  /// checks by itself, and none can lose data if another change comes between plan and step.
  static boolean needsLock(Change change) {
    return switch (change) {
      case CreateVolume _,
          CreateSnapshot _,
          Change.CreateSnapshots _,
          CreateClone _,
          ExtendVolume _,
          ExtendPoolData _,
          ExtendPoolMetadata _,
          Trim _ ->
          false;
      default -> true;
    };
  }

  // --- creation

  private PoolPlanBuilder createVolume(CreateVolume change) throws StorageException {
    if (change.keyFile() != null) {
      throw new Unsupported(NO_ENCRYPTION);
    }
    PoolChangeValidator.requirePool(state, change.pool());
    PoolChangeValidator.requireFreeSpace(pool);
    var tags = builder.newVolume(change.name(), change.settings().encode(change.tags())).tags();
    PoolChangeValidator.validate(() -> ThinVolumeManager.checkSize(change.sizeBytes()));
    long size = change.sizeBytes();
    var name = change.name();
    return builder
        .require("no volume is named '%s'", name)
        .create(
            name, size, tags, PoolProperties.quota(change.properties()), change.externalOrigin())
        .expect("an empty volume '%s' of %s", name, HumanFormat.bytes(size))
        .expect("no data space is used until it is written");
  }

  private PoolPlanBuilder createSnapshots(List<CreateSnapshot> changes) throws StorageException {
    var snapshots = new ArrayList<PoolAction.Snapshot>();

    for (var change : changes) {
      var origin = PoolChangeValidator.requireVolume(state, change.volume());

      snapshots.add(snapshot(origin, change.name(), change.tags()));
      builder
          .requireVolume(origin)
          .require("no volume is named '%s'", snapshots.getLast().name())
          .expect("a snapshot '%s' of '%s'", change.name(), origin.name())
          .expect("no data space is used until '%s' is written to", origin.name());
    }
    PoolChangeValidator.requireFreeSpace(pool);
    PoolChangeValidator.requireSnapshotTicks(pool, 1);
    if (!changes.stream().allMatch(CreateSnapshot::readOnly)) {
      builder.note("snapshots in a Lumeo pool are read-only; create a clone to write");
    }
    if (!changes.stream().allMatch(CreateSnapshot::active)) {
      builder.note("snapshots in a Lumeo pool are always active");
    }
    return addSnapshotStep(snapshots);
  }

  private PoolAction.Snapshot snapshot(ThinVolume origin, String name, Collection<String> tags)
      throws StorageException {
    var uuid = state.uuid(origin);
    var naming = builder.newSnapshot(uuid, name, tags);
    return new PoolAction.Snapshot(uuid, origin.name(), naming.storedName(), naming.tags());
  }

  private PoolPlanBuilder addSnapshotStep(List<PoolAction.Snapshot> snapshots) {
    var action = new PoolAction.Snapshots(List.copyOf(snapshots), id.text());
    if (snapshots.size() > 1) {
      return builder.step(
          Message.of("take %d snapshots at one point in time", snapshots.size()), action);
    }
    var only = snapshots.getFirst();
    return builder.step(
        Message.of(
            "take snapshot '%s' of '%s'",
            SnapshotAliasMapper.nameOf(only.name(), only.tags()), only.origin()),
        action,
        new PoolAction.UndoCreate(only.name(), true, id.text()));
  }

  private PoolPlanBuilder createClone(CreateClone change) throws StorageException {
    boolean isOfInspection = CloneBasedInspector.isInspectionClone(change);

    var source = PoolChangeValidator.requireVolume(state, change.source());
    // An inspection clone is only read, so it needs no data blocks.
    if (!isOfInspection || pool.status().mode() != PoolMode.OUT_OF_DATA_SPACE) {
      PoolChangeValidator.requireFreeSpace(pool);
    }
    PoolChangeValidator.requireSnapshotTicks(pool, 1);
    var tags = builder.newClone(change).tags();
    if (!change.active()) {
      builder.note("clones in a Lumeo pool are always active");
    }
    return builder
        .requireVolume(source)
        .require("no volume is named '%s'", change.name())
        .cloneOf(
            source,
            change.name(),
            tags,
            PoolProperties.quota(
                PoolProperties.of(isOfInspection ? source : quotaSource(source))
                    .keptBy(Property.Operation.CLONE)
                    .with(change.properties())),
            change.uuid())
        .expect("a writable clone '%s' of '%s'", change.name(), source.name())
        .expect("no data space is used until either volume is written to");
  }

  /// The clone of a snapshot without a quota gets that of the snapshot's volume.
  private ThinVolume quotaSource(ThinVolume source) {
    var origin = source.isSnapshot() && source.quotaBytes() == null ? state.origin(source) : null;
    return origin == null ? source : state.volume(origin).orElse(source);
  }

  // --- sizes

  private PoolPlanBuilder extendVolume(ExtendVolume change) throws StorageException {
    var volume = writable(change.volume());
    if (change.fileSystem() == FileSystemResize.GROW) {
      throw new Unsupported(NOT_MOUNTED);
    }
    var title = builder.requireVolume(volume).describeExtension(change, volume.sizeBytes());
    if (title.isEmpty()) {
      return builder;
    }
    PoolChangeValidator.validate(() -> ThinVolumeManager.checkSize(change.sizeBytes()));
    var resize =
        new PoolAction.Resize(
            change.volume(), volume.name(), volume.sizeBytes(), change.sizeBytes());
    return builder
        .step(title.get(), resize)
        .note("clients see the new size when they reconnect; the file system is not resized");
  }

  private PoolPlanBuilder shrinkVolume(Change.ShrinkVolume change) throws StorageException {
    var volume = writable(change.volume());

    long size = change.sizeBytes();
    var from = HumanFormat.bytes(volume.sizeBytes());
    PoolChangeValidator.validate(() -> ThinVolumeManager.checkSize(size));
    if (size > volume.sizeBytes()) {
      throw new InvalidArgument(
          Message.of(
              "cannot shrink '%s' from %s to the larger size %s; extend it instead",
              volume.name(), from, HumanFormat.bytes(size)));
    }
    builder.requireVolume(volume);
    if (size == volume.sizeBytes()) {
      return builder.note("'%s' already has that size", volume.name());
    }
    PoolChangeValidator.requireNotInUse(state, volume);
    return builder
        .require("'%s' has %d bytes", volume.name(), volume.sizeBytes())
        .step(
            Message.of("shrink '%s' to %s", volume.name(), HumanFormat.bytes(size)),
            new PoolAction.Resize(state.uuid(volume), volume.name(), volume.sizeBytes(), size))
        .expect(
            "'%s' will have a size of %s instead of %s",
            volume.name(), HumanFormat.bytes(size), from)
        .note("data beyond the new size is lost; shrink the file system first");
  }

  private PoolPlanBuilder setProperties(Change.SetProperties change) throws StorageException {
    var volume = PoolChangeValidator.requireVolume(state, change.target());
    var wanted = change.properties().filter(PropertyTable.QUOTA::equals);
    var quota = PoolProperties.quota(PoolProperties.of(volume).with(wanted));
    builder.requireVolume(volume);
    if (!Objects.equals(quota, volume.quotaBytes())) {
      builder
          .step(
              Message.of("set %s for '%s'", wanted, volume.name()),
              new PoolAction.Quota(change.target(), volume.name(), quota),
              new PoolAction.Quota(change.target(), volume.name(), volume.quotaBytes()))
          .expect("'%s' has %s", volume.name(), wanted);
      if (quota != null) {
        warnOfQuota(volume, quota);
      }
    }
    return builder.setProperties(change);
  }

  private void warnOfQuota(ThinVolume volume, long quotaBytes) {
    var name = state.ref(volume).name();
    long usedBytes = state.mappedBytes(volume);
    if (volume.isSnapshot()) {
      builder.warn(
          Message.of(
              "'%s' is a snapshot: the quota does not limit it, but its new clones get it", name));
    }
    if (usedBytes >= quotaBytes) {
      builder.warn(
          Message.of(
              "'%s' already uses %s: with a quota of %s, writes to new blocks will fail",
              name, HumanFormat.bytes(usedBytes), HumanFormat.bytes(quotaBytes)));
    }
  }

  private PoolPlanBuilder extendData(ExtendPoolData change) throws StorageException {
    PoolChangeValidator.requirePool(state, change.pool());
    PoolChangeValidator.requireGrowth(
        Message.of("the pool's data"), pool.status().dataTotalBytes(), change.sizeBytes());
    if (change.sizeBytes() == pool.status().dataTotalBytes()) {
      return builder.note("the pool's data already has that size");
    }
    long size = roundUp(change.sizeBytes(), pool.status().dataBlockBytes());
    return builder
        .step(
            Message.of("extend the pool's data to %s", HumanFormat.bytes(size)),
            new PoolAction.ExtendData(size))
        .expect(
            "the pool's data grows by %s to %s",
            HumanFormat.bytes(size - pool.status().dataTotalBytes()), HumanFormat.bytes(size))
        .note("the pool cannot be shrunk afterwards");
  }

  private PoolPlanBuilder extendMetadata(ExtendPoolMetadata change) throws StorageException {
    PoolChangeValidator.requirePool(state, change.pool());
    PoolChangeValidator.requireGrowth(
        Message.of("the pool's metadata"), pool.status().metadataTotalBytes(), change.sizeBytes());
    if (change.sizeBytes() > ThinVolumeManager.maxMetadataBytes()) {
      throw new Refused(
          Message.of(
              "cannot extend the pool's metadata to %s: the format limit is %s",
              HumanFormat.bytes(change.sizeBytes()),
              HumanFormat.bytes(ThinVolumeManager.maxMetadataBytes())));
    }
    if (change.sizeBytes() == pool.status().metadataTotalBytes()) {
      return builder.note("the pool's metadata already has that size");
    }
    long size = roundUp(change.sizeBytes(), METADATA_BLOCK_BYTES);
    var file = pool.metadataFile();
    long missingBytes = file == null ? 0 : size - file.allocatedBytes() - file.diskFreeBytes();
    if (file != null && missingBytes > 0) {
      throw new StorageException.OutOfSpace(
          Message.of(
              "cannot extend the pool's metadata to %s: %s; free or add space there",
              HumanFormat.bytes(size), file.describeDisk()),
          missingBytes);
    }
    return builder
        .step(
            Message.of("extend the pool's metadata to %s", HumanFormat.bytes(size)),
            new PoolAction.ExtendMetadata(size))
        .expect(
            "the pool's metadata grows by %s to %s",
            HumanFormat.bytes(size - pool.status().metadataTotalBytes()), HumanFormat.bytes(size))
        .note("the pool cannot be shrunk afterwards");
  }

  private long roundUp(long bytes, long unit) {
    long rounded = Math.ceilDiv(bytes, unit) * unit;
    if (rounded != bytes) {
      builder.note(
          "the size of %d bytes is rounded up to %d, a multiple of %d", bytes, rounded, unit);
    }
    return rounded;
  }

  // --- modification

  private PoolPlanBuilder rollBack(RollBack change) throws StorageException {
    var volume = writable(change.volume());

    var snapshot = PoolChangeValidator.requireVolume(state, change.snapshot());
    PoolChangeValidator.requireSnapshotOf(state, snapshot, volume);
    PoolChangeValidator.requireNotInUse(state, volume);
    builder
        .requireVolume(volume)
        .require("'%s' has UUID %s", snapshot.name(), state.uuid(snapshot));
    var safety = change.safetySnapshot();
    PoolChangeValidator.requireSnapshotTicks(pool, safety == null ? 1 : 2);
    if (safety != null) {
      PoolChangeValidator.requireFreeSpace(pool);

      addSnapshotStep(List.of(snapshot(volume, safety, List.of())))
          .expect(
              "'%s' will keep the content that '%s' had before the rollback",
              safety, volume.name());
    }
    builder.rollBackInPlace(
        change,
        () ->
            builder.step(
                builder.describeRollback(change, volume.sizeBytes(), snapshot.sizeBytes()),
                new PoolAction.RollBack(
                    state.uuid(volume),
                    volume.name(),
                    state.uuid(snapshot),
                    snapshot.name(),
                    pool.status().snapshotTime())));
    if (!change.keepSnapshot()) {
      new TrashPlanner<>(builder).delete(new Change.Delete(change.snapshot()));
    }
    return builder;
  }

  private PoolPlanBuilder trim(Trim change) throws StorageException {
    var volume = writable(change.volume());
    return builder
        .requireVolume(volume)
        .step(
            Message.of("deallocate the zeroed blocks of '%s'", volume.name()),
            new PoolAction.Trim(state.uuid(volume), volume.name()))
        .note(
            "to reclaim the space of deleted files, trim the volume on the host where it is mounted");
  }

  private PoolPlanBuilder configure(Change.SetProperties change) throws StorageException {
    PoolChangeValidator.requirePool(state, change.target());
    var wanted = change.properties();
    if (PoolProperties.isInEffect(wanted, pool)) {
      return builder.setProperties(change);
    }
    long blockBytes = pool.status().dataBlockBytes();
    var extension = PoolProperties.apply(wanted, pool.options(), blockBytes).autoExtension();
    PoolProperties.checkFits(wanted, pool.options(), pool.status().dataTotalBytes());
    if (wanted.has(PropertyTable.AUTO_EXTEND)
        && extension != null
        && extension.limitBytes() == null
        && pool.dataFile() == null) {
      throw new Refused(
          Message.of(
              "the pool's data is not a file on a disk of known size; specify the size of its device as the auto-extend maximum"));
    }
    if (wanted.get(PropertyTable.READ_ONLY)) {
      for (var volume : state.volumes()) {
        if (!state.livingHolders(volume).select(VolumeHolder::mayWrite).isEmpty()) {
          builder.checkNotAttached(state.uuid(volume), true);
        }
      }
    }
    if (wanted.has(PropertyTable.READ_ONLY)) {
      builder.note("the read-only setting takes effect the next time the pool is opened");
    }
    var before = PoolProperties.of(pool.options(), blockBytes).filter(wanted::has);
    if (before.get(PropertyTable.AUTO_EXTEND) instanceof AutoExtend.ByPercent former
        && wanted.get(PropertyTable.AUTO_EXTEND) instanceof AutoExtend.BySize) {
      builder.warn(
          Message.of(
              "the threshold of %1$d %% no longer applies: the pool adds a fixed step only at its"
                  + " low-water mark, or when it is almost full; to keep it, add at:%1$d%%",
              former.thresholdPercent()));
    }
    return builder
        .step(
            Message.of("set %s for the pool", wanted),
            new PoolAction.Configure(wanted),
            new PoolAction.Configure(before))
        .expect("the pool has %s", wanted);
  }

  private PoolPlanBuilder sendMessage(Change.SendPoolMessage change) throws StorageException {
    PoolChangeValidator.requirePool(state, change.pool());
    for (var volume : state.volumes()) {
      if (change.deletes(volume.id().value())) {
        builder.checkNotAttached(state.uuid(volume), false);
        builder.checkNotHeld(state.uuid(volume));
        PoolChangeValidator.requireNotInUse(state, volume);
        builder.requireVolume(volume);
      }
    }
    var text = HumanFormat.sanitize(change.message());
    return builder
        .step(
            Message.of("send the pool the message '%s'", text),
            new PoolAction.Message(change.message()))
        .expect("the pool has executed '%s'", text);
  }

  private PoolPlanBuilder clearErrors(Change.ClearErrors change) throws StorageException {
    PoolChangeValidator.requirePool(state, change.pool());
    return pool.ioErrors().isEmpty()
        ? builder.note("the pool has no disk errors")
        : builder
            .step(Message.of("clear the disk errors of the pool"), new PoolAction.ClearErrors())
            .expect("the pool's error counts are zero")
            .note(
                "this repairs nothing: a range that is still unreadable is reported again when it is read");
  }

  private PoolPlanBuilder updateHolders(Change.UpdateHolders change) throws StorageException {
    if (change.action() == Change.HolderAction.PUBLISH) {
      throw new Unsupported(Message.of("a Lumeo pool has no nodes; use a cluster"));
    }
    var stored = state.storedHolders(PoolChangeValidator.requireVolume(state, change.volume()));
    return builder
        .updateHolders(change)
        .map(update ->
            builder.step(
                update.title(), new PoolAction.SetHolders(change.volume(), stored, update.next())))
        .orElse(builder);
  }

  private PoolPlanBuilder activate(Activate change) throws StorageException {
    var volume = PoolChangeValidator.requireVolume(state, change.volume());
    if (!change.active()) {
      throw new Unsupported(
          Message.of(
              "cannot deactivate '%s': volumes in a Lumeo pool are always active", volume.name()));
    }
    return builder.requireVolume(volume).note("'%s' is already active", volume.name());
  }

  private ThinVolume writable(String uuid) throws StorageException {
    builder.checkWritable(uuid);
    return state.get(uuid);
  }
}
