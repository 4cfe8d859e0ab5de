package io.lumeo.cluster.metadata.codec;

import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.restore.FoundExtent;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.status.RestoreReport;
import java.util.Objects;

/// The codec for backup commands in the log, and for
/// [io.lumeo.cluster.metadata.restore.BackupTables] in a snapshot.
public final class BackupCodec {
  private BackupCodec() {}

  public static void write(Encoder out, Command.OfBackups command) {
    switch (command) {
      case Command.Freeze c -> out.number(70).text(c.backup());
      case Command.Thaw c -> out.number(71).text(c.backup());
      case Command.LoadState c -> out.number(72).number(c.part()).text(c.base64()).flag(c.last());
      case Command.Admit c -> out.number(73).text(c.node());
      case Command.AdoptFound c ->
          out.number(74)
              .text(c.found())
              .text(c.uuid())
              .text(c.name())
              .optionalText(c.over())
              .instant(c.at());
      case Command.DiscardFound c -> out.number(75).text(c.found());
    }
  }

  public static Command read(int kind, Decoder in) {
    return switch (kind) {
      case 70 -> new Command.Freeze(in.text());
      case 71 -> new Command.Thaw(in.text());
      case 72 -> new Command.LoadState(in.integer(), in.text(), in.flag());
      case 73 -> new Command.Admit(in.text());
      case 74 ->
          new Command.AdoptFound(in.text(), in.text(), in.text(), in.optionalText(), in.instant());
      case 75 -> new Command.DiscardFound(in.text());
      default -> throw new AssertionError(kind + " is not a backup command");
    };
  }

  static void write(Encoder out, Tables tables) {
    var backups = tables.backups;
    out.optionalText(backups.holder).number(backups.heldPid).texts(backups.loaded);
    out.flag(backups.restoredAt != null);
    if (backups.restoredAt != null) {
      out.instant(backups.restoredAt);
    }
    out.texts(backups.admitted);
    out.list(
        backups.changed,
        it -> out.text(it.name()).number(it.newerExtents()).number(it.missingExtents()));
    out.texts(backups.missingFiles);
    out.list(backups.found.values(), found -> write(out, found));
    out.list(
        tables.volumes.values().stream().filter(row -> row.branch != 0).toList(),
        row -> out.text(row.uuid()).number(row.branch));
  }

  static void read(Decoder in, Tables tables) {
    var backups = tables.backups;
    backups.holder = in.optionalText();
    backups.heldPid = in.number();
    backups.loaded.addAll(in.texts());
    backups.restoredAt = in.flag() ? in.instant() : null;
    backups.admitted.addAll(in.texts());
    backups.changed.addAll(
        in.list(() -> new RestoreReport.Changed(in.text(), in.integer(), in.integer())));
    backups.missingFiles.addAll(in.texts());
    in.list(() -> found(in)).forEach(found -> backups.found.put(found.pid(), found));
    for (int left = in.count(); left > 0; left--) {
      Objects.requireNonNull(tables.volumes.get(in.text())).branch = in.number();
    }
  }

  private static void write(Encoder out, FoundExtent found) {
    var label = found.label();
    out.number(found.pid()).number(found.generation());
    out.number(label.volume())
        .number(label.branch())
        .number(label.slot())
        .number(label.sizeBytes());
    out.number(found.mappedBlocks()).texts(found.nodes());
  }

  private static FoundExtent found(Decoder in) {
    return new FoundExtent(
        in.number(),
        in.number(),
        new ReplicaLabel(in.number(), in.number(), in.integer(), in.number()),
        in.integer(),
        in.texts());
  }
}
