package io.lumeo.lvm;

import io.lumeo.block.StorageException;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.RetryWindow;
import io.lumeo.lvm.execution.LvmStepRunner;
import io.lumeo.lvm.plan.EncryptionPlanner;
import io.lumeo.lvm.plan.InspectionClonePlanner;
import io.lumeo.lvm.plan.LvmChangeValidator;
import io.lumeo.lvm.plan.LvmPlanContext;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.IncompleteCopyValidator;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PoolLockManager;
import java.util.List;

/// Inspects LVM snapshots, thin ones through a temporary clone, and removes what a killed
/// inspection has left. Thread-safe.
final class LvmSnapshotInspector {
  private static final String INSPECTION = "a snapshot";

  private final String name;
  private final LvmHostTracker tracker;
  private final LvmDriverConfig rules;
  private final PoolLockManager locks;
  private final LvmChangeExecutor changes;

  LvmSnapshotInspector(
      String name,
      LvmHostTracker tracker,
      LvmDriverConfig rules,
      PoolLockManager locks,
      LvmChangeExecutor changes) {
    this.name = name;
    this.tracker = tracker;
    this.rules = rules;
    this.locks = locks;
    this.changes = changes;
  }

  SnapshotInspectionReport inspect(SnapshotInspectionRequest request, ProgressMonitor progress)
      throws StorageException {
    tracker.commands().checkNotStuck();
    var id = changes.newId();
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
    tracker.reader().invalidateSettings();
    var context = changes.context(request.snapshot(), id);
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

  private String createClone(
      LvmPlanContext seen, LogicalVolumeRow snapshot, ProgressMonitor progress)
      throws StorageException {
    try (var _ = locks.acquire(seen.groupUuid(), seen.groupName())) {
      var context = changes.context(snapshot.uuid(), seen.id());
      var draft = InspectionClonePlanner.planClone(name, context, context.volume(snapshot.uuid()));
      return changes.run(draft, context.host(), progress).volumes().getFirst();
    }
  }

  private void removeClone(LvmPlanContext seen, String clone) throws StorageException {
    var retries = new RetryWindow(LvmStepRunner.CLOSE_WAIT, LvmStepRunner.POLL_INTERVAL);
    try (var _ = DeferredInterrupt.begin();
        var _ = locks.acquire(seen.groupUuid(), seen.groupName())) {
      while (true) {
        try {
          changes.execute(new Change.Purge(clone), ProgressMonitor.none());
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
    var host = tracker.host();
    try {
      var loop = host.expectSuccess(LoopDeviceManager.attach(device, sectorBytes.get())).strip();
      return inspection.inspect(loop, key, true, request, progress);
    } finally {
      LoopDeviceManager.detachAll(host, device);
    }
  }

  DeviceFileSystemInspector inspection(String id) {
    return new DeviceFileSystemInspector(tracker.host(), rules.runtimeDirectory().resolve(id));
  }

  /// Returns the ids of inspections that are running or were left by a killed process.
  List<String> inspections() throws StorageException {
    return locks.list().stream().filter(PlanId::isValid).toList();
  }

  /// Removes the mounts and dm-crypt mappings of abandoned inspections, which no other process
  /// would notice.
  void cleanUpInspections() throws StorageException {
    for (var id : inspections()) {
      try (var held = locks.tryAcquire(id, INSPECTION).orElse(null)) {
        if (held != null) {
          inspection(id).removeLeftover();
          locks.delete(id);
        }
      }
    }
  }

  /// Whether no process, this one included, still runs the inspection.
  boolean isAbandoned(String inspection) throws StorageException {
    try (var held = locks.tryAcquire(inspection, INSPECTION).orElse(null)) {
      if (held != null) {
        locks.delete(inspection);
      }
      return held != null;
    }
  }
}
