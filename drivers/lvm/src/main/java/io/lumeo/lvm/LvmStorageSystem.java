package io.lumeo.lvm;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.inventory.LvmInventoryMapper;
import io.lumeo.lvm.transfer.MappingDeviceTracker;
import io.lumeo.lvm.transfer.MetadataSnapshotManager;
import io.lumeo.lvm.transfer.ThinDeltaReader;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.ScrubAccess;
import io.lumeo.storage.SpaceAccounting;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanLockProvider;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PoolLockManager;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// The LVM driver: the [StorageSystem] of one host, local or over ssh.
///
/// [LvmHostTracker] reads the host's state and [LvmChangeExecutor] changes it; each capability is a
/// class that uses them. Thread-safe.
public final class LvmStorageSystem implements StorageSystem {
  private final String name;
  private final LvmHostTracker tracker;
  private final LvmChangeExecutor changes;
  private final LvmMonitoring monitoring;
  private final LvmSpaceAccounting space;
  private final LvmDataAccess data;
  private final LvmScrubAccess scrub;
  private final LvmPlanRecovery recovery;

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
    this.tracker = new LvmHostTracker(commands, clock);
    var host = tracker.host();
    var locks = new PoolLockManager(stateDirectory.resolve("locks").resolve(name));
    this.changes =
        new LvmChangeExecutor(name, tracker, rules, stateDirectory, locks, clock, random);
    var metadataSnapshots =
        new MetadataSnapshotManager(
            host, stateDirectory.resolve("metadata-snapshots").resolve(name), locks);
    var mappingDevices =
        new MappingDeviceTracker(
            host, stateDirectory.resolve("open-parts").resolve(name), locks, changes::activate);
    var thin = new ThinDeltaReader(host, metadataSnapshots, mappingDevices);
    var inspector = new LvmSnapshotInspector(name, tracker, rules, locks, changes);
    this.monitoring = new LvmMonitoring(name, tracker);
    this.space = new LvmSpaceAccounting(tracker, metadataSnapshots);
    this.data = new LvmDataAccess(tracker, changes, thin, mappingDevices, inspector);
    this.scrub = new LvmScrubAccess(data, thin);
    this.recovery =
        new LvmPlanRecovery(
            name, tracker, rules, changes, inspector, metadataSnapshots, mappingDevices);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public SystemMonitoring monitoring() {
    return monitoring;
  }

  @Override
  public SpaceAccounting space() {
    return space;
  }

  @Override
  public VolumeDataAccess data() {
    return data;
  }

  @Override
  public ScrubAccess scrub() {
    return scrub;
  }

  @Override
  public PlanRecovery recovery() {
    return recovery;
  }

  @Override
  public Inventory inventory() throws StorageException {
    return LvmInventoryMapper.of(name, tracker.read());
  }

  @Override
  public Inventory basicInventory() throws StorageException {
    return LvmInventoryMapper.of(name, tracker.readOutline());
  }

  /// Maps device numbers to volumes and pools like [VolumeDeviceReader#read], with the uuids that
  /// the last inventory gave to rolled-back volumes.
  public Map<String, String> volumeDevices(CommandRunner through) throws StorageException {
    var reassigned =
        tracker.lastState().map(state -> state.report().reassignedUuids()).orElse(Map.of());
    var devices = new HashMap<>(VolumeDeviceReader.read(through));
    devices.replaceAll((_, uuid) -> reassigned.getOrDefault(uuid, uuid));
    return devices;
  }

  @Override
  public Plan plan(Change change) throws StorageException {
    return changes.plan(change);
  }

  @Override
  public Plan planFromCachedState(Change change) throws StorageException {
    return changes.planFromCachedState(change);
  }

  /// Plans a change against the last inventory. Does not detect missing programs; only real
  /// planning does.
  @Override
  public Plan preview(Change change) throws StorageException {
    var state = tracker.lastInventoryState();
    return state.isEmpty()
        ? StorageSystem.super.preview(change)
        : changes.preview(state.get(), change);
  }

  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    return changes.apply(plan, progress);
  }

  @Override
  public <T> Optional<T> extension(Class<T> type) {
    PlanLockProvider provider = changes::lock;
    return type == PlanLockProvider.class ? Optional.of(type.cast(provider)) : Optional.empty();
  }
}
