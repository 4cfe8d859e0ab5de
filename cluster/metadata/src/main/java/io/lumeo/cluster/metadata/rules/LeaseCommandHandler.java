package io.lumeo.cluster.metadata.rules;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.LeaseHolder;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.ClusterVolumeRow;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.VolumeLease;

/// Applies the lease commands. A volume has at most one lease, which is granted only when all its
/// extents are closed or lost.
public final class LeaseCommandHandler {
  private final ClusterMetadataTables tables;

  public LeaseCommandHandler(ClusterMetadataTables tables) {
    this.tables = tables;
  }

  void grant(ClusterMetadataCommand.GrantLease command) throws ClusterException {
    var row = tables.volume(command.volume());
    if (row.volume.trashed()) {
      throw new ClusterException(Code.NOT_FOUND, row + " is in the trash; restore it to use it");
    }
    if (row.volume.snapshot()) {
      throw new ClusterException(Code.INVALID, row + " is read-only and needs no lease");
    }
    if (command.resumeEpoch() != 0 && command.resumeEpoch() != row.resumableEpoch) {
      throw new ClusterException(
          Code.LEASE_LOST,
          row
              + " has since been attached or rolled back, so the old lease cannot be"
              + " resumed; attach it again");
    }
    requireUnused(row);
    requireFenced(row);
    var lease = new VolumeLease(row.uuid(), tables.nextCommandIndex());
    if (command.resumeEpoch() == 0) {
      row.resumableEpoch = lease.epoch();
    }
    tables.leases.put(
        row.uuid(),
        new LeaseHolder(
            lease,
            command.gateway(),
            command.address(),
            command.incarnation(),
            command.attachment()));
  }

  /// Ends a lease and marks its open extents for recovery.
  ///
  /// @throws ClusterException `LEASE_LOST` if the lease has already ended
  public void end(ClusterMetadataCommand.EndLease command) throws ClusterException {
    var row = requireLease(command.volume(), command.epoch());
    tables.leases.remove(row.uuid());
    tables.rows(row.active).forEach(this::abortOpen);
  }

  /// Aborts the opening of an extent and returns its pid.
  long abortOpen(ClusterMetadataCommand.AbortOpen command) throws ClusterException {
    var extent = tables.extent(command.pid(), command.version());
    abortOpen(extent);
    return extent.pid;
  }

  /// Returns the volume if its lease has this epoch.
  ClusterVolumeRow requireLease(String uuid, long epoch) throws ClusterException {
    var holder = tables.leases.get(uuid);
    if (holder == null || holder.lease().epoch() != epoch) {
      throw new ClusterException(
          Code.LEASE_LOST,
          "lease " + epoch + " of volume " + uuid + " has ended; attach the volume again");
    }
    return tables.volume(uuid);
  }

  /// Checks that a volume is not leased.
  ///
  /// @throws ClusterException `BUSY` if it is
  public void requireUnused(ClusterVolumeRow row) throws ClusterException {
    var holder = tables.leases.get(row.uuid());
    if (holder != null) {
      throw new ClusterException(
          Code.BUSY,
          row
              + " is in use through gateway "
              + holder.gateway()
              + "; disconnect its clients first");
    }
  }

  /// Checks that the last gateway of an unleased volume can no longer write to any extent.
  void requireFenced(ClusterVolumeRow row) throws ClusterException {
    if (tables.rows(row.active).stream()
        .anyMatch(extent -> extent.phase != ExtentMetadata.Phase.LOST)) {
      throw new ClusterException(
          Code.BUSY,
          row + " is being recovered after its previous lease ended; try again in a moment");
    }
  }

  /// Does not interrupt a recovery in progress.
  private void abortOpen(ExtentRow extent) {
    var writer = extent.writer;
    if (writer == null || extent.phase.needsRecovery()) {
      return;
    }
    if (writer.pendingChildren.values().remove(extent)) {
      tables.removeExtent(extent);
    } else if (extent.phase == ExtentMetadata.Phase.OPEN) {
      tables.updateVersioned(
          extent,
          () -> {
            extent.phase = ExtentMetadata.Phase.RECOVERING;
            extent.pendingGeneration = 0;
          });
    } else {
      tables.updateVersioned(extent, extent::close);
    }
  }
}
