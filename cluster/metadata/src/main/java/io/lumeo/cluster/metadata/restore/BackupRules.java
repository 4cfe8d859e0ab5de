package io.lumeo.cluster.metadata.restore;

import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.codec.StateImage;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/// Applies the backup and restore commands.
public final class BackupRules {
  private final Tables tables;
  private final BackupTables backups;

  public BackupRules(Tables tables) {
    this.tables = tables;
    this.backups = tables.backups;
  }

  /// Applies a command.
  ///
  /// @throws ClusterException if the command is rejected
  public void apply(Command.OfBackups command) throws ClusterException {
    switch (command) {
      case Command.Freeze(var backup) -> freeze(backup);
      case Command.Thaw(var backup) -> thaw(backup);
      case Command.LoadState part -> load(part);
      case Command.Admit(var node) -> backups.admitted.add(node);
      case Command.AdoptFound adoption -> new FoundExtents(tables).adopt(adoption);
      case Command.DiscardFound(var group) -> backups.discard(group);
    }
  }

  /// Whether the state contains nothing that loading a snapshot would overwrite.
  public boolean isBlank() {
    return tables.nodes.isEmpty() && tables.volumeChanges == 0 && backups.restoredAt == null;
  }

  private void freeze(String backup) throws ClusterException {
    if (backups.holder != null && !backups.holder.equals(backup)) {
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
    backups.holder = backup;
    backups.heldPid = tables.lastPid;
  }

  private void thaw(String backup) {
    if (backup.equals(backups.holder)) {
      backups.holder = null;
      backups.heldPid = 0;
    }
  }

  private void load(Command.LoadState part) throws ClusterException {
    if (!isBlank() || (part.part() != 0 && part.part() != backups.loaded.size())) {
      throw new ClusterException(Code.STALE, "backup part received out of order");
    }
    if (part.last()) {
      var all = new ArrayList<>(backups.loaded.subList(0, part.part()));
      all.add(part.base64());
      var successor = read(all);
      successor.tokens.putAll(tables.tokens);
      tables.enrolled.forEach(successor.enrolled::putIfAbsent);
      backups.successor = successor;
    } else {
      backups.loaded.subList(part.part(), backups.loaded.size()).clear();
      backups.loaded.add(part.base64());
    }
  }

  /// The checksums detect a mix of parts from two attempts.
  private Tables read(List<String> parts) throws ClusterException {
    var image = new ByteArrayOutputStream();
    parts.forEach(part -> image.writeBytes(Base64.getDecoder().decode(part)));
    try {
      return StateImage.read(tables.geometry, new ByteArrayInputStream(image.toByteArray()));
    } catch (IOException e) {
      throw ClusterException.of(e);
    }
  }
}
