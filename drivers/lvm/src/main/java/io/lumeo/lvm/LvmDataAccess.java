package io.lumeo.lvm;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.lvm.plan.LvmChangeValidator;
import io.lumeo.lvm.plan.LvmPlanContext;
import io.lumeo.lvm.plan.LvmPlanner;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.transfer.MappingDeviceTracker;
import io.lumeo.lvm.transfer.ThinDeltaReader;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.naming.VolumeTags;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The changed ranges and the content of LVM volumes. It activates an inactive volume or pool for
/// as long as it needs it. Thread-safe.
final class LvmDataAccess implements VolumeDataAccess {
  private final LvmHostTracker tracker;
  private final LvmChangeExecutor changes;
  private final ThinDeltaReader thin;
  private final MappingDeviceTracker mappingDevices;
  private final LvmSnapshotInspector inspector;

  LvmDataAccess(
      LvmHostTracker tracker,
      LvmChangeExecutor changes,
      ThinDeltaReader thin,
      MappingDeviceTracker mappingDevices,
      LvmSnapshotInspector inspector) {
    this.tracker = tracker;
    this.changes = changes;
    this.thin = thin;
    this.mappingDevices = mappingDevices;
    this.inspector = inspector;
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
    return withActivePool(snapshot, context -> thin.between(context, snapshot, base));
  }

  /// Returns one page of a delta, or refuses if the pool is inactive. This serves read-only
  /// requests, which must not activate a pool.
  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageException {
    var pool = inactivePool(changes.context(snapshot, changes.newId()), snapshot);
    if (pool.isPresent()) {
      throw new Refused("%s is inactive; activate it first".formatted(pool.get().fullName()));
    }
    return VolumeDataAccess.super.delta(snapshot, base, begin, limit);
  }

  private static Optional<LogicalVolumeRow> inactivePool(LvmPlanContext context, String volume)
      throws StorageException {
    return context.group().volume(context.volume(volume).pool()).filter(pool -> !pool.active());
  }

  @FunctionalInterface
  interface MetadataQuery<T> {
    T run(LvmPlanContext context) throws StorageException;
  }

  /// The metadata of an inactive pool have no device. Opening one of its volumes activates the pool
  /// until that is closed.
  <T> T withActivePool(String volume, MetadataQuery<T> query) throws StorageException {
    var context = changes.context(volume, changes.newId());
    if (inactivePool(context, volume).isEmpty()) {
      return query.run(context);
    }
    try (var _ = open(volume, List.of(), false)) {
      return query.run(changes.context(volume, changes.newId()));
    }
  }

  /// Returns the largest logical sector size among the devices of the pool's volume group. By
  /// default, LVM requires all devices of a volume group to have the same sector size.
  @Override
  public int sectorBytes(String pool) throws StorageException {
    var state = tracker.stateCache().recent().orElse(null);
    var group =
        LvmPlanner.group(state == null ? tracker.reader().readOutline() : state, pool)
            .orElseThrow(() -> LvmPlanContext.volumeNotFound(pool));
    int largest = UnitFormat.SECTOR_BYTES;
    for (var device : group.devices()) {
      if (!device.missing()) {
        var bytes =
            tracker.host().expectSuccess(HostCommand.of("blockdev", "--getss", device.path()));
        largest = Math.max(largest, Integer.parseInt(bytes.strip()));
      }
    }
    return largest;
  }

  @Override
  public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
    return withActivePool(snapshot, context -> thin.inherited(context, snapshot));
  }

  /// Reads the times of the snapshot's mappings. It needs no mapping device, so the root helper can
  /// run it.
  @Override
  public boolean wasWritten(String snapshot) throws StorageException {
    var context = changes.context(snapshot, changes.newId());
    if (inactivePool(context, snapshot).isEmpty()) {
      return thin.wasWritten(context, snapshot);
    }
    var volume = new MappingDeviceTracker.InactiveVolume(context.groupUuid(), snapshot);
    changes.activate(volume, true);
    try {
      return thin.wasWritten(changes.context(snapshot, changes.newId()), snapshot);
    } finally {
      changes.activate(volume, false);
    }
  }

  @Override
  public VolumeRangeChannel open(String uuid, List<VolumeRange> parts, boolean writable)
      throws StorageException {
    tracker.commands().checkNotStuck();
    mappingDevices.releaseLeftovers();
    var id = changes.newId();
    var context = changes.context(uuid, id);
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

  @Override
  public SnapshotInspectionReport inspect(
      SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
    return inspector.inspect(request, progress);
  }
}
