package io.lumeo.cluster.metadata.codec;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.restore.OrphanExtent;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import io.lumeo.common.binary.BinaryDecoder;
import io.lumeo.common.binary.BinaryEncoder;
import java.util.Objects;

/// The codec for backup commands in the log, and for
/// [io.lumeo.cluster.metadata.restore.BackupRestoreState] in a snapshot.
public final class BackupLogEntryCodec {
  private BackupLogEntryCodec() {}

  public static void write(BinaryEncoder out, ClusterMetadataCommand.BackupCommand command) {
    switch (command) {
      case ClusterMetadataCommand.FreezeExtents c -> out.number(70).text(c.backup());
      case ClusterMetadataCommand.ThawExtents c -> out.number(71).text(c.backup());
      case ClusterMetadataCommand.LoadState c ->
          out.number(72).number(c.part()).text(c.base64()).flag(c.last());
      case ClusterMetadataCommand.AdmitDatanode c -> out.number(73).text(c.node());
      case ClusterMetadataCommand.AdoptOrphans c ->
          out.number(74)
              .text(c.orphanId())
              .text(c.uuid())
              .text(c.name())
              .optionalText(c.baseSnapshot())
              .instant(c.at());
      case ClusterMetadataCommand.DiscardOrphans c -> out.number(75).text(c.orphanId());
      case ClusterMetadataCommand.ResumeExpiry _ -> out.number(47);
    }
  }

  public static ClusterMetadataCommand read(int kind, BinaryDecoder in) {
    return switch (kind) {
      case 47 -> new ClusterMetadataCommand.ResumeExpiry();
      case 70 -> new ClusterMetadataCommand.FreezeExtents(in.text());
      case 71 -> new ClusterMetadataCommand.ThawExtents(in.text());
      case 72 -> new ClusterMetadataCommand.LoadState(in.integer(), in.text(), in.flag());
      case 73 -> new ClusterMetadataCommand.AdmitDatanode(in.text());
      case 74 ->
          new ClusterMetadataCommand.AdoptOrphans(
              in.text(), in.text(), in.text(), in.optionalText(), in.instant());
      case 75 -> new ClusterMetadataCommand.DiscardOrphans(in.text());
      default -> throw new AssertionError(kind + " is not a backup command");
    };
  }

  static void write(BinaryEncoder out, ClusterMetadataTables tables) {
    var backups = tables.backups;
    out.optionalText(backups.activeBackup).number(backups.maxHeldPid).texts(backups.loadedParts);
    out.flag(backups.restoredAt != null);
    if (backups.restoredAt != null) {
      out.instant(backups.restoredAt);
    }
    out.texts(backups.admitted);
    out.list(
        backups.changedVolumes,
        it -> out.text(it.name()).number(it.newerExtents()).number(it.missingExtents()));
    out.texts(backups.missingFiles);
    out.list(backups.orphans.values(), orphan -> write(out, orphan));
    out.list(
        tables.volumes.values().stream().filter(row -> row.branch != 0).toList(),
        row -> out.text(row.uuid()).number(row.branch));
  }

  static void read(BinaryDecoder in, ClusterMetadataTables tables) {
    var backups = tables.backups;
    backups.activeBackup = in.optionalText();
    backups.maxHeldPid = in.number();
    backups.loadedParts.addAll(in.texts());
    backups.restoredAt = in.flag() ? in.instant() : null;
    backups.admitted.addAll(in.texts());
    backups.changedVolumes.addAll(
        in.list(
            () -> new MasterRestoreReport.ChangedVolume(in.text(), in.integer(), in.integer())));
    backups.missingFiles.addAll(in.texts());
    in.list(() -> readOrphan(in)).forEach(orphan -> backups.orphans.put(orphan.pid(), orphan));
    for (int left = in.count(); left > 0; left--) {
      Objects.requireNonNull(tables.volumes.get(in.text())).branch = in.number();
    }
  }

  private static void write(BinaryEncoder out, OrphanExtent orphan) {
    var label = orphan.label();
    out.number(orphan.pid()).number(orphan.generation());
    out.number(label.volume())
        .number(label.branch())
        .number(label.slot())
        .number(label.sizeBytes());
    out.number(orphan.mappedBlocks()).texts(orphan.nodes());
  }

  private static OrphanExtent readOrphan(BinaryDecoder in) {
    return new OrphanExtent(
        in.number(),
        in.number(),
        new ReplicaLabel(in.number(), in.number(), in.integer(), in.number()),
        in.integer(),
        in.texts());
  }
}
