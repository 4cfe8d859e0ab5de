package io.lumeo.lvm;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.block.StorageException.StalePlan;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.lvm.execution.HungCommandDetector;
import io.lumeo.lvm.execution.LvmBackupStatus;
import io.lumeo.lvm.execution.LvmMetadataBackupPruner;
import io.lumeo.lvm.execution.LvmStepRunner;
import io.lumeo.lvm.health.DeviceFaultDetector;
import io.lumeo.lvm.health.LvmHealthCheck;
import io.lumeo.lvm.inventory.DeviceNameResolver;
import io.lumeo.lvm.inventory.LayeredMountFinder;
import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.lvm.inventory.LvmHostState.VolumeContent;
import io.lumeo.lvm.inventory.LvmHostStateCache;
import io.lumeo.lvm.inventory.LvmInventoryMapper;
import io.lumeo.lvm.inventory.LvmStateReader;
import io.lumeo.lvm.plan.EncryptionPlanner;
import io.lumeo.lvm.plan.InspectionClonePlanner;
import io.lumeo.lvm.plan.LvmChangeValidator;
import io.lumeo.lvm.plan.LvmNameValidator;
import io.lumeo.lvm.plan.LvmPlanBuilder;
import io.lumeo.lvm.plan.LvmPlanContext;
import io.lumeo.lvm.plan.LvmPlanInputs;
import io.lumeo.lvm.plan.LvmPlanStep;
import io.lumeo.lvm.plan.LvmPlanner;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmWarning;
import io.lumeo.lvm.report.VolumeGroupRow;
import io.lumeo.lvm.transfer.DeviceChecksumReader;
import io.lumeo.lvm.transfer.MappingDeviceTracker;
import io.lumeo.lvm.transfer.MetadataSnapshotManager;
import io.lumeo.lvm.transfer.SnapshotSpaceReader;
import io.lumeo.lvm.transfer.ThinDeltaReader;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.ScrubAccess;
import io.lumeo.storage.SpaceAccounting;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.DataChecksums;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.IncompleteCopyValidator;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanExecutor;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanJournal;
import io.lumeo.storage.plan.PlanJournalEntry;
import io.lumeo.storage.plan.PlanLockProvider;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PoolLockManager;
import io.lumeo.storage.plan.UnfinishedPlan;
import io.lumeo.storage.property.PropertyTable;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The LVM driver: the [StorageSystem] of one host, local or over ssh.
///
/// [LvmPlanner] decides, as a pure function of the host's state; [PlanExecutor] applies, step by
/// step, with a [PlanJournal] in the state directory. Thread-safe; changes to one group are
/// serialized, also across processes.
public final class LvmStorageSystem
    implements StorageSystem,
        SystemMonitoring,
        SpaceAccounting,
        VolumeDataAccess,
        ScrubAccess,
        PlanRecovery {
  private static final String INSPECTION = "a snapshot";

  private final String name;
  private final HungCommandDetector commands;
  private final HostCommandRunner host;
  private final LvmStateReader reader;

  private final LvmDriverConfig rules;
  private final LvmPlanner planner;
  private final PlanJournal<LvmPlanStep> journal;
  private final PoolLockManager locks;
  private final MetadataSnapshotManager metadataSnapshots;
  private final MappingDeviceTracker mappingDevices;
  private final InstantSource clock;
  private final RandomGenerator random;

  private final LvmMetadataBackupPruner backupPruner;
  private final LvmHostStateCache stateCache;

  /// The most recently read state, used only for volume names.
  private volatile @Nullable LvmHostState lastState;

  /// The state of the last inventory or health check, with volume contents.
  private volatile @Nullable LvmHostState lastInventoryState;

  /// Creates the driver for one host.
  ///
  /// @param name unique among the systems of one state directory: letters, digits and `._-`
  /// @param commands runs commands on the host as root
  /// @param stateDirectory durable storage for journals and locks
  /// @param rules the host's settings
  /// @param random generates plan ids
  /// @throws IllegalArgumentException if the name is invalid
  public LvmStorageSystem(
      String name,
      CommandRunner commands,
      Path stateDirectory,
      LvmDriverConfig rules,
      InstantSource clock,
      RandomGenerator random) {
    if (!name.matches("[A-Za-z0-9][A-Za-z0-9._-]*")) {
      throw new IllegalArgumentException("invalid system name '%s'".formatted(name));
    }
    this.name = name;
    this.commands = new HungCommandDetector(commands);
    this.host = new HostCommandRunner(this.commands);
    this.reader = new LvmStateReader(this.commands, clock);

    this.rules = rules;
    this.planner = new LvmPlanner(name, rules);
    this.journal =
        new PlanJournal<>(stateDirectory.resolve("plans").resolve(name), LvmPlanStep.class);
    this.locks = new PoolLockManager(stateDirectory.resolve("locks").resolve(name));
    this.metadataSnapshots =
        new MetadataSnapshotManager(
            host, stateDirectory.resolve("metadata-snapshots").resolve(name), locks);
    this.mappingDevices =
        new MappingDeviceTracker(
            host, stateDirectory.resolve("open-parts").resolve(name), locks, this::activate);
    this.backupPruner =
        new LvmMetadataBackupPruner(
            host, rules, stateDirectory.resolve("old-backups").resolve(name), clock);
    this.stateCache = new LvmHostStateCache(clock);
    this.clock = clock;
    this.random = random;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public SystemMonitoring monitoring() {
    return this;
  }

  @Override
  public SpaceAccounting space() {
    return this;
  }

  @Override
  public VolumeDataAccess data() {
    return this;
  }

  @Override
  public ScrubAccess scrub() {
    return this;
  }

  @Override
  public PlanRecovery recovery() {
    return this;
  }

  @Override
  public Inventory inventory() throws StorageException {
    var state = readState(reader::read);
    lastInventoryState = state;
    return LvmInventoryMapper.of(name, state);
  }

  @Override
  public Inventory basicInventory() throws StorageException {
    return LvmInventoryMapper.of(name, readState(reader::readOutline));
  }

  @FunctionalInterface
  private interface StateReader {
    LvmHostState read() throws StorageException;
  }

  private LvmHostState readState(StateReader reading) throws StorageException {
    var changes = stateCache.changeCount();
    var state = reading.read();
    stateCache.put(state, changes);
    lastState = state;
    commands.reset();
    return state;
  }

  @Override
  public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
      throws StorageException {
    var checkup = readHealthCheck();
    return checkup.diagnose(advisors.apply(LvmInventoryMapper.of(name, checkup.state())));
  }

  /// Reads the input of the health checks, without side effects on the host or on disk.
  LvmHealthCheck readHealthCheck() throws StorageException {
    var state = readState(reader::readInDetail);
    lastInventoryState = state;
    var messages = new ArrayList<>(state.warnings());
    var faults = new DeviceFaultDetector(host).faults(state.report(), messages);
    var backups = LvmBackupStatus.read(host);
    return new LvmHealthCheck(
        state,
        backups,
        faults,
        LvmWarning.parseAll(messages),
        reader.bootReferences().findAmbiguous(state));
  }

  @Override
  public List<UsageSample> usage() throws StorageException {
    var state = lastState;
    if (state == null) {
      state = reader.readOutline();
      lastState = state;
    }
    return reader.usage(state);
  }

  /// Maps device numbers to volumes and pools like [VolumeDeviceReader#read], with the uuids that
  /// the last inventory gave to rolled-back volumes.
  public Map<String, String> volumeDevices(CommandRunner through) throws StorageException {
    var state = lastState;
    var reassigned = state == null ? Map.<String, String>of() : state.report().reassignedUuids();
    var devices = new HashMap<>(VolumeDeviceReader.read(through));
    devices.replaceAll((_, uuid) -> reassigned.getOrDefault(uuid, uuid));
    return devices;
  }

  @Override
  public List<ReclaimableSnapshotSpace> snapshotSpace(String pool) throws StorageException {
    return new SnapshotSpaceReader(host, metadataSnapshots).read(reader.readOutline(), pool);
  }

  @Override
  public Map<String, Long> freedBytes(Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    return new SnapshotSpaceReader(host, metadataSnapshots)
        .freedBytes(reader.readOutline(), sets, progress);
  }

  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageException {
    return freedBytes(volumes.stream().collect(Collectors.toMap(uuid -> uuid, Set::of)), progress);
  }

  private PlanId newId() {
    return PlanId.generate(clock.instant(), random);
  }

  // --- replication

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
    var thin = new ThinDeltaReader(host, metadataSnapshots, mappingDevices);
    return withActivePool(snapshot, context -> thin.between(context, snapshot, base));
  }

  /// Returns one page of a delta, or refuses if the pool is inactive. This serves read-only
  /// requests, which must not activate a pool.
  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageException {
    var pool = inactivePool(context(snapshot, newId()), snapshot);
    if (pool.isPresent()) {
      throw new Refused("%s is inactive; activate it first".formatted(pool.get().fullName()));
    }
    return StorageSystem.super.data().delta(snapshot, base, begin, limit);
  }

  private static Optional<LogicalVolumeRow> inactivePool(LvmPlanContext context, String volume)
      throws StorageException {
    return context.group().volume(context.volume(volume).pool()).filter(pool -> !pool.active());
  }

  @FunctionalInterface
  private interface MetadataQuery<T> {
    T run(LvmPlanContext context) throws StorageException;
  }

  /// The metadata of an inactive pool have no device. Opening one of its volumes activates the pool
  /// until that is closed.
  private <T> T withActivePool(String volume, MetadataQuery<T> query) throws StorageException {
    var context = context(volume, newId());
    if (inactivePool(context, volume).isEmpty()) {
      return query.run(context);
    }
    try (var _ = open(volume, List.of(), false)) {
      return query.run(context(volume, newId()));
    }
  }

  /// Returns the largest logical sector size among the devices of the pool's volume group. By
  /// default, LVM requires all devices of a volume group to have the same sector size.
  @Override
  public int sectorBytes(String pool) throws StorageException {
    var state = stateCache.recent().orElse(null);
    var group =
        LvmPlanner.group(state == null ? reader.readOutline() : state, pool)
            .orElseThrow(() -> LvmPlanContext.volumeNotFound(pool));
    int largest = UnitFormat.SECTOR_BYTES;
    for (var device : group.devices()) {
      if (!device.missing()) {
        var bytes = host.expectSuccess(HostCommand.of("blockdev", "--getss", device.path()));
        largest = Math.max(largest, Integer.parseInt(bytes.strip()));
      }
    }
    return largest;
  }

  @Override
  public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
    var thin = new ThinDeltaReader(host, metadataSnapshots, mappingDevices);
    return withActivePool(snapshot, context -> thin.inherited(context, snapshot));
  }

  /// Reads the times of the snapshot's mappings. It needs no mapping device, so the root helper can
  /// run it.
  @Override
  public boolean wasWritten(String snapshot) throws StorageException {
    var thin = new ThinDeltaReader(host, metadataSnapshots, mappingDevices);
    var context = context(snapshot, newId());
    if (inactivePool(context, snapshot).isEmpty()) {
      return thin.wasWritten(context, snapshot);
    }
    var volume = new MappingDeviceTracker.InactiveVolume(context.groupUuid(), snapshot);
    activate(volume, true);
    try {
      return thin.wasWritten(context(snapshot, newId()), snapshot);
    } finally {
      activate(volume, false);
    }
  }

  @Override
  public void mappings(String volume, VolumeRange range, Consumer<MappedRange> visitor)
      throws StorageException {
    var thin = new ThinDeltaReader(host, metadataSnapshots, mappingDevices);
    withActivePool(
        volume,
        context -> {
          thin.mappings(context, volume, range, visitor);
          return true;
        });
  }

  @Override
  public List<String> checksums(String volume, List<VolumeRange> ranges, int unitBytes)
      throws StorageException {
    try (var channel = open(volume, ranges, false)) {
      return DeviceChecksumReader.read(channel, DataChecksums.units(ranges, unitBytes));
    }
  }

  @Override
  public VolumeRangeChannel open(String uuid, List<VolumeRange> parts, boolean writable)
      throws StorageException {
    commands.checkNotStuck();
    mappingDevices.releaseLeftovers();
    var id = newId();
    var context = context(uuid, id);
    var volume = context.volume(uuid);
    LvmChangeValidator.requireCopyable(context, volume);
    if (writable && !VolumeTags.isIncompleteCopy(volume.tags())) {
      throw new Refused(
          "cannot write to %s: it is not an incoming replicated snapshot"
              .formatted(volume.fullName()));
    }
    var inactive =
        volume.active()
            ? Optional.<MappingDeviceTracker.InactiveVolume>empty()
            : Optional.of(new MappingDeviceTracker.InactiveVolume(context.groupUuid(), uuid));
    return mappingDevices.open(id, context.device(volume.name()), inactive, parts, writable);
  }

  /// Activates or deactivates a volume. A volume that is in use stays active.
  private void activate(MappingDeviceTracker.InactiveVolume volume, boolean active)
      throws StorageException {
    try (var _ = locks.acquire(volume.group(), "volume group " + volume.group())) {
      execute(new Change.Activate(volume.uuid(), active), ProgressMonitor.none());
    } catch (StorageException.Busy | NotFound inUseOrGone) {
      if (active) {
        throw inUseOrGone;
      }
    }
  }

  // --- plans

  @Override
  public Plan plan(Change change) throws StorageException {
    var named = withLvmDeviceNames(change);
    if (LvmPlanner.dependsOnSettings(change)) {
      reader.invalidateSettings();
    }
    return draft(named, newId(), readState(named)).plan();
  }

  /// Plans a change from recently cached state, if there is any. Cached state is safe: applying
  /// rereads it, and LVM itself refuses a volume in a pool above its threshold. A refusal or an
  /// empty plan is confirmed against fresh state.
  @Override
  public Plan planFromCachedState(Change change) throws StorageException {
    var state = stateCache.recent();
    if (state.isEmpty() || change.properties().has(PropertyTable.AUTO_EXTEND)) {
      return plan(change);
    }
    try {
      var wanted = LvmPlanner.volumesToProbe(change);
      var probed = wanted.isEmpty() ? state.get() : reader.withContents(state.get(), wanted);
      var plan = draft(withLvmDeviceNames(change), newId(), probed).plan();
      return plan.isEmpty() ? plan(change) : plan;
    } catch (StorageException.NotFound | Refused | StorageException.Busy possiblyStale) {
      return plan(change);
    }
  }

  /// Plans a change against the last inventory. Does not detect missing programs; only real
  /// planning does.
  @Override
  public Plan preview(Change change) throws StorageException {
    var state = lastInventoryState;
    return state == null
        ? StorageSystem.super.preview(change)
        : planner.plan(state, LvmPlanInputs.NONE, change, newId()).plan();
  }

  /// The change with its new devices under LVM's names. Users give links such as `/dev/disk/by-id`,
  /// but the postcondition looks for the name that LVM reports.
  private Change withLvmDeviceNames(Change change) throws StorageException {
    if (!(change instanceof Change.AddDevices add)) {
      return change;
    }
    for (var device : add.devices()) {
      LvmNameValidator.checkDevice(device);
    }
    return new Change.AddDevices(add.pool(), DeviceNameResolver.read(host).resolve(add.devices()));
  }

  private LvmHostState readState(Change change) throws StorageException {
    return reader.read(LvmPlanner.volumesToProbe(change));
  }

  private ExecutablePlan<LvmPlanStep> draft(Change change, PlanId id, LvmHostState state)
      throws StorageException {
    return planner.plan(state, planInputs(change, state), change, id);
  }

  /// Gathers the planning inputs that are not part of the host's LVM state.
  private LvmPlanInputs planInputs(Change change, LvmHostState state) throws StorageException {
    return switch (change) {
      case Change.AddDevices c -> new LvmPlanInputs(probe(c.devices()), Set.of(), Map.of());
      case Change.RestoreGroupMetadata c ->
          new LvmPlanInputs(Map.of(), Set.of(), readBackup(c.backup()));
      case Change.ExtendVolume c ->
          new LvmPlanInputs(Map.of(), missingGrowTools(c.volume(), state), Map.of());
      case Change.GrowFileSystem c ->
          new LvmPlanInputs(Map.of(), missingGrowTools(c.volume(), state), Map.of());
      case Change.CreateVolume c when c.keyFile() != null -> encryptionInputs(c.keyFile());
      case Change.Unlock c -> encryptionInputs(c.keyFile());
      case Change.Lock _ -> encryptionInputs(null);
      case Change.CreateClone c -> snapshotInputs(c.source(), state);
      case Change.CreateSnapshot c -> snapshotInputs(c.volume(), state);
      case Change.RollBack c when c.safetySnapshot() != null -> snapshotInputs(c.volume(), state);
      default -> LvmPlanInputs.NONE;
    };
  }

  private LvmPlanInputs snapshotInputs(String uuid, LvmHostState state) throws StorageException {
    var origin = state.report().volume(uuid);
    var thick = origin.filter(volume -> !volume.isThin());
    return new LvmPlanInputs(
        Map.of(),
        Set.of(),
        Map.of(),
        hasCacheVolume(uuid, state) ? reader.version() : null,
        thick.isEmpty() ? null : reader.bootReferences().find(thick.get()).orElse(null),
        origin.isEmpty() ? List.of() : new LayeredMountFinder(host).findAbove(origin.get()));
  }

  private static boolean hasCacheVolume(String uuid, LvmHostState state) throws StorageException {
    var volume = state.report().volume(uuid);
    return LvmPlanner.group(state, uuid)
        .flatMap(group -> volume.map(group::hasCacheVolume))
        .orElse(false);
  }

  /// @param keyFile a key file that must exist; null to use the recorded one
  private LvmPlanInputs encryptionInputs(@Nullable String keyFile) throws StorageException {
    if (!reader.hasTool(EncryptionPlanner.TOOL)) {
      return new LvmPlanInputs(Map.of(), Set.of(EncryptionPlanner.TOOL), Map.of());
    }
    if (keyFile != null) {
      LvmNameValidator.checkKeyFile(keyFile);
      if (!host.run(HostCommand.of("test", "-s", keyFile)).succeeded()) {
        throw new NotFound(
            ("key file %s on %s is missing or empty; create one that only root can read:"
                    + " (umask 077; head -c 64 /dev/urandom >%s)")
                .formatted(keyFile, host.host(), keyFile));
      }
    }
    return LvmPlanInputs.NONE;
  }

  private Map<String, VolumeContent> probe(List<String> devices) throws StorageException {
    var contents = new HashMap<String, VolumeContent>();
    for (var device : devices) {
      LvmNameValidator.checkDevice(device);
      try {
        contents.put(device, reader.probe(device));
      } catch (StorageException.CommandFailed e) {
        throw new NotFound("cannot probe %s: %s".formatted(device, e.getMessage()));
      }
    }
    return contents;
  }

  private Map<String, String> readBackup(String backup) throws StorageException {
    LvmNameValidator.checkFile(backup);
    var result =
        host.run(HostCommand.of("cat", rules.backupDirectory().resolve(backup).toString()));
    return result.succeeded() ? Map.of(backup, result.stdout()) : Map.of();
  }

  /// Returns the programs that are needed to grow this file system but are not installed.
  private Set<String> missingGrowTools(String volume, LvmHostState state) throws StorageException {
    var missing = new HashSet<String>();
    for (var tool : state.content(volume).map(LvmStorageSystem::toolsToGrow).orElse(List.of())) {
      if (!reader.hasTool(tool)) {
        missing.add(tool);
      }
    }
    return missing;
  }

  private static List<String> toolsToGrow(VolumeContent content) {
    var tools = new ArrayList<>(List.of(content.type().equals("xfs") ? "xfs_growfs" : "resize2fs"));
    if (!content.mounted() && !content.type().equals("xfs")) {
      tools.add("e2fsck");
    }
    if (content.isEncrypted()) {
      tools.add(EncryptionPlanner.TOOL);
    }
    return tools;
  }

  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    plan.checkBelongsTo(name);
    if (plan.isEmpty()) {
      return new PlanOutcome(
          plan.id(), PlanOutcome.Result.UNCHANGED, List.of(), List.of(), List.of());
    }
    commands.checkNotStuck();
    try (var _ = locks.isHeldByCurrentThread(lockedUuid(plan)) ? null : lock(plan)) {
      var state = readState(plan.change());
      var outcome = run(replan(plan, state), state, progress);
      return backupPruner.pruneAfter(outcome, group(plan, state));
    } finally {
      if (plan.change().properties().has(PropertyTable.AUTO_EXTEND)) {
        reader.invalidateSettings();
      }
    }
  }

  @Override
  public <T> Optional<T> extension(Class<T> type) {
    PlanLockProvider provider = this::lock;
    return type == PlanLockProvider.class ? Optional.of(type.cast(provider)) : Optional.empty();
  }

  private PoolLockManager.HeldLock lock(Plan plan) throws StorageException {
    var uuid = lockedUuid(plan);
    return locks.acquire(uuid, (uuid.equals(plan.pool()) ? "volume group " : "volume ") + uuid);
  }

  /// A trim takes hours and must not block its group's growth, so it locks only its volume.
  private static String lockedUuid(Plan plan) {
    return plan.change() instanceof Change.Trim(var volume) ? volume : plan.pool();
  }

  @FunctionalInterface
  private interface ExecutionAction {
    PlanOutcome run(PlanExecutor<LvmPlanStep> execution) throws StorageException;
  }

  private PlanOutcome runJournaled(
      PlanJournalEntry<LvmPlanStep> entry,
      LvmHostState state,
      ProgressMonitor progress,
      ExecutionAction action)
      throws StorageException {
    var steps = new LvmStepRunner(commands, reader, entry.draft(), state);
    var begun = stateCache.beginChange();
    try {
      return action.run(new PlanExecutor<>(steps, journal, progress, entry));
    } finally {
      stateCache.endChange(begun, steps.finalState());
    }
  }

  /// Replans against the current state, so guards and preconditions are rechecked and only an
  /// identical plan runs.
  private ExecutablePlan<LvmPlanStep> replan(Plan plan, LvmHostState state)
      throws StorageException {
    var group = group(plan, state);
    if (group.sequence() != plan.sequence()) {
      throw new StalePlan(
          ("volume group %s has changed: its metadata is at sequence %d, but the plan was"
                  + " created at sequence %d; plan again")
              .formatted(group.name(), group.sequence(), plan.sequence()));
    }
    var draft = draft(plan.change(), new PlanId(plan.id()), state);
    if (!draft.hasSameSteps(plan)) {
      throw new StalePlan("the host has changed and the plan is out of date; plan again");
    }
    return draft;
  }

  private static VolumeGroupRow group(Plan plan, LvmHostState state) throws NotFound {
    return state
        .report()
        .group(plan.pool())
        .orElseThrow(() -> new NotFound("the plan's volume group no longer exists"))
        .group();
  }

  // --- unfinished plans

  @Override
  public List<UnfinishedPlan> unfinishedPlans() throws StorageException {
    var all = new ArrayList<>(journal.unfinished());
    var state = reader.readOutline();
    metadataSnapshots.releaseLeftovers(state);
    mappingDevices.releaseLeftovers();
    cleanUpInspections();
    for (var draft : orphanClonePlans(state)) {
      var id = new PlanId(draft.plan().id());
      all.add(new UnfinishedPlan(draft.plan(), id.timestamp(), 0));
    }
    return all;
  }

  @Override
  public List<UnfinishedPlan> unfinishedPlans(Inventory seen) throws StorageException {
    boolean mayHaveLeftovers =
        seen.volumes().stream().anyMatch(volume -> volume.tags().contains(VolumeTags.VERIFY))
            || seen.pools().stream().anyMatch(pool -> metadataSnapshots.isMarked(pool.uuid()))
            || mappingDevices.hasMarkers()
            || !inspections().isEmpty();
    return mayHaveLeftovers || !journal.unfinished().isEmpty() ? unfinishedPlans() : List.of();
  }

  /// Returns the ids of inspections that are running or were left by a killed process.
  private List<String> inspections() throws StorageException {
    return locks.list().stream().filter(PlanId::isValid).toList();
  }

  /// Removes the mounts and dm-crypt mappings of abandoned inspections, which no other process
  /// would notice.
  private void cleanUpInspections() throws StorageException {
    for (var id : inspections()) {
      try (var held = locks.tryAcquire(id, INSPECTION).orElse(null)) {
        if (held != null) {
          inspection(id).removeLeftover();
          locks.delete(id);
        }
      }
    }
  }

  /// Purge plans for the clones of interrupted inspections. Each has the id of the plan that
  /// created the clone, so it is stable between calls.
  ///
  /// A clone may still be mounted by a killed process. It is listed anyway: removal unmounts it
  /// first, and finds any obstacle then.
  private List<ExecutablePlan<LvmPlanStep>> orphanClonePlans(LvmHostState state)
      throws StorageException {
    var drafts = new ArrayList<ExecutablePlan<LvmPlanStep>>();
    for (var group : state.report().groups()) {
      for (var volume : group.volumes()) {
        var run = VolumeTags.planIdIn(volume.tags()).filter(PlanId::isValid);
        boolean left =
            volume.tags().contains(VolumeTags.VERIFY)
                && run.isPresent()
                && journal.unfinished(run.get()).isEmpty()
                && isAbandoned(run.get());
        if (left) {
          var context =
              new LvmPlanContext(state, LvmPlanInputs.NONE, rules, new PlanId(run.get()), group);
          var builder = new LvmPlanBuilder(name, context, new Change.Purge(volume.uuid()));
          drafts.add(builder.addRemoval(volume).build());
        }
      }
    }
    return drafts;
  }

  /// Whether no process, this one included, still runs the inspection.
  private boolean isAbandoned(String inspection) throws StorageException {
    try (var held = locks.tryAcquire(inspection, INSPECTION).orElse(null)) {
      if (held != null) {
        locks.delete(inspection);
      }
      return held != null;
    }
  }

  @Override
  public PlanOutcome resume(UnfinishedPlan unfinished, ProgressMonitor progress)
      throws StorageException {
    var plan = unfinished.plan();
    plan.checkBelongsTo(name);
    commands.checkNotStuck();
    try (var _ = lock(plan)) {
      var entry = journal.loadForResume(plan.id());
      if (entry.isPresent()) {
        return runJournaled(entry.get(), reader.readOutline(), progress, PlanExecutor::resume);
      }
      if (plan.change() instanceof Change.Purge(var clone)) {
        return removeOrphanClone(clone, progress);
      }
      return PlanOutcome.alreadyFinished(plan.id());
    }
  }

  @Override
  public PlanOutcome undo(UnfinishedPlan unfinished, ProgressMonitor progress)
      throws StorageException {
    var plan = unfinished.plan();
    plan.checkBelongsTo(name);
    commands.checkNotStuck();
    try (var _ = lock(plan)) {
      var entry = journal.loadForResume(plan.id());
      if (entry.isEmpty()) {
        throw new Refused(
            "plan %s has nothing to roll back; finish it instead".formatted(plan.id()));
      }
      return runJournaled(entry.get(), reader.readOutline(), progress, PlanExecutor::undo);
    }
  }

  private PlanOutcome removeOrphanClone(String clone, ProgressMonitor progress)
      throws StorageException {
    var state = reader.readOutline();
    for (var draft : orphanClonePlans(state)) {
      if (draft.plan().change().equals(new Change.Purge(clone))) {
        inspection(draft.plan().id()).removeLeftover();
        var context = planner.context(state, LvmPlanInputs.NONE, clone, newId());
        var left = context.volume(clone);
        if (left.open().isYes()) {
          LoopDeviceManager.detachAll(host, context.device(left.name()));
        }
        return execute(new Change.Purge(clone), progress);
      }
    }
    throw LvmPlanContext.volumeNotFound(clone);
  }

  private PlanOutcome execute(Change change, ProgressMonitor progress) throws StorageException {
    var state = reader.readOutline();
    return run(draft(change, newId(), state), state, progress);
  }

  private PlanOutcome run(
      ExecutablePlan<LvmPlanStep> draft, LvmHostState state, ProgressMonitor progress)
      throws StorageException {
    return runJournaled(
        PlanJournalEntry.begin(draft, clock.instant()), state, progress, PlanExecutor::run);
  }

  // --- inspections

  @Override
  public SnapshotInspectionReport inspect(
      SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
    commands.checkNotStuck();
    var id = newId();
    // The lock tells others that the clone is not a leftover.
    try (var _ = locks.acquire(id.text(), INSPECTION)) {
      try {
        return inspect(id, request, progress);
      } finally {
        locks.delete(id.text());
      }
    }
  }

  private SnapshotInspectionReport inspect(
      PlanId id, SnapshotInspectionRequest request, ProgressMonitor progress)
      throws StorageException {
    reader.invalidateSettings();
    var context = context(request.snapshot(), id);
    var snapshot = context.volume(request.snapshot());
    LvmChangeValidator.requireVisible(snapshot);
    LvmChangeValidator.requireNotPool(snapshot);
    LvmChangeValidator.requireValidSnapshot(snapshot);
    IncompleteCopyValidator.check(snapshot.fullName(), snapshot.tags());
    if (snapshot.isThin()) {
      var clone = createClone(context, snapshot, progress);
      try {
        return inspectDevice(context, snapshot, request, progress);
      } finally {
        removeClone(context, clone);
      }
    }
    if (!snapshot.isClassicSnapshot()) {
      throw new StorageException.Unsupported(
          "%s is not a snapshot; create a snapshot and inspect the snapshot"
              .formatted(snapshot.fullName()));
    }
    return inspectDevice(context, snapshot, request, progress);
  }

  private LvmPlanContext context(String volume, PlanId id) throws StorageException {
    return planner.context(reader.readOutline(), LvmPlanInputs.NONE, volume, id);
  }

  private String createClone(
      LvmPlanContext seen, LogicalVolumeRow snapshot, ProgressMonitor progress)
      throws StorageException {
    try (var _ = locks.acquire(seen.groupUuid(), seen.groupName())) {
      var context = context(snapshot.uuid(), seen.id());
      var draft = InspectionClonePlanner.planClone(name, context, context.volume(snapshot.uuid()));
      return run(draft, context.host(), progress).volumes().getFirst();
    }
  }

  private void removeClone(LvmPlanContext seen, String clone) throws StorageException {
    var retries = new RetryWindow(LvmStepRunner.CLOSE_WAIT, LvmStepRunner.POLL_INTERVAL);
    try (var _ = DeferredInterrupt.begin();
        var _ = locks.acquire(seen.groupUuid(), seen.groupName())) {
      while (true) {
        try {
          execute(new Change.Purge(clone), ProgressMonitor.none());
          return;
        } catch (StorageException.Busy busy) {
          if (!retries.awaitNextAttempt()) {
            throw busy;
          }
        }
      }
    }
  }

  /// Inspects the writable clone of a thin snapshot, or a classic snapshot itself, read-only.
  private SnapshotInspectionReport inspectDevice(
      LvmPlanContext context,
      LogicalVolumeRow snapshot,
      SnapshotInspectionRequest request,
      ProgressMonitor progress)
      throws StorageException {
    boolean isClone = snapshot.isThin();
    var device =
        context.device(isClone ? InspectionClonePlanner.cloneName(context.id()) : snapshot.name());
    var inspection = inspection(context.id().text());
    DeviceFileSystemInspector.KeyFileResolver key =
        () -> EncryptionPlanner.keyFileOf(context, snapshot);
    var sectorBytes = VolumeTags.sectorSizeIn(snapshot.tags());
    if (!isClone || sectorBytes.isEmpty()) {
      return inspection.inspect(device, key, isClone, request, progress);
    }
    try {
      var loop = host.expectSuccess(LoopDeviceManager.attach(device, sectorBytes.get())).strip();
      return inspection.inspect(loop, key, true, request, progress);
    } finally {
      LoopDeviceManager.detachAll(host, device);
    }
  }

  private DeviceFileSystemInspector inspection(String id) {
    return new DeviceFileSystemInspector(host, rules.runtimeDirectory().resolve(id));
  }
}
