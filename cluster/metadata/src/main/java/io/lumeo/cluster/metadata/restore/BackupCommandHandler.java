package io.lumeo.cluster.metadata.restore;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.codec.MasterStateSnapshotCodec;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/// Applies the backup and restore commands.
public final class BackupCommandHandler {
  private final ClusterMetadataTables tables;
  private final BackupRestoreState backups;

  public BackupCommandHandler(ClusterMetadataTables tables) {
    this.tables = tables;
    this.backups = tables.backups;
  }

  /// Applies a command.
  ///
  /// @throws ClusterException if the command is rejected
  public void apply(ClusterMetadataCommand.BackupCommand command) throws ClusterException {
    switch (command) {
      case ClusterMetadataCommand.FreezeExtents(var backup) -> freeze(backup);
      case ClusterMetadataCommand.ThawExtents(var backup) -> thaw(backup);
      case ClusterMetadataCommand.LoadState part -> load(part);
      case ClusterMetadataCommand.AdmitDatanode(var node) -> backups.admitted.add(node);
      case ClusterMetadataCommand.AdoptOrphans adoption ->
          new OrphanExtentHandler(tables).adopt(adoption);
      case ClusterMetadataCommand.DiscardOrphans(var group) -> backups.discard(group);
      case ClusterMetadataCommand.ResumeExpiry _ -> backups.isExpiryPaused = false;
    }
  }

  /// Whether the state contains nothing that loading a snapshot would overwrite.
  public boolean isStateEmpty() {
    return tables.nodes.isEmpty() && tables.volumeChangeCount == 0 && backups.restoredAt == null;
  }

  private void freeze(String backup) throws ClusterException {
    if (backups.activeBackup != null && !backups.activeBackup.equals(backup)) {
      throw new ClusterException(
          Code.REFUSED, "another data backup is in progress; wait for it to finish");
    }
    for (var row : tables.volumes.values()) {
      if (!row.active.isEmpty()) {
        throw new ClusterException(
            Code.BUSY,
            "%s has %d extents that are being written or recovered; try again in a moment"
                .formatted(row, row.active.size()));
      }
    }
    for (var row : tables.volumes.values()) {
      for (int slot = 0; slot < row.slots.length; slot++) {
        if (row.slots[slot].generation > 0) {
          row.cow.set(slot);
        }
      }
    }
    backups.activeBackup = backup;
    backups.maxHeldPid = tables.lastPid;
  }

  private void thaw(String backup) {
    if (backup.equals(backups.activeBackup)) {
      backups.activeBackup = null;
      backups.maxHeldPid = 0;
    }
  }

  private void load(ClusterMetadataCommand.LoadState part) throws ClusterException {
    if (!isStateEmpty() || (part.part() != 0 && part.part() != backups.loadedParts.size())) {
      throw new ClusterException(Code.STALE, "backup part received out of order");
    }
    if (part.last()) {
      var all = new ArrayList<>(backups.loadedParts.subList(0, part.part()));
      all.add(part.base64());
      var successor = read(all);
      successor.tokens.putAll(tables.tokens);
      tables.enrolled.forEach(successor.enrolled::putIfAbsent);
      backups.replacement = successor;
    } else {
      backups.loadedParts.subList(part.part(), backups.loadedParts.size()).clear();
      backups.loadedParts.add(part.base64());
    }
  }

  /// The checksums detect a mix of parts from two attempts.
  private ClusterMetadataTables read(List<String> parts) throws ClusterException {
    var image = new ByteArrayOutputStream();
    parts.forEach(part -> image.writeBytes(Base64.getDecoder().decode(part)));
    try {
      return MasterStateSnapshotCodec.read(
          tables.geometry,
          tables.limits,
          tables.files.store,
          new ByteArrayInputStream(image.toByteArray()));
    } catch (IOException e) {
      throw ClusterException.of(e);
    }
  }
}
