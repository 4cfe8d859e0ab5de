package io.lumeo.cluster.metadata.codec;

import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.cluster.protocol.status.DatanodeStatus;

/// The codec for protocol records that are stored in the log or in a snapshot.
public final class ProtocolCodec {
  private ProtocolCodec() {}

  public static Encoder write(Encoder out, VolumeChange change) {
    return switch (change) {
      case VolumeChange.Create c ->
          write(out.number(1).text(c.uuid()).text(c.name()).number(c.sizeBytes()), c.options())
              .texts(c.tags());
      case VolumeChange.Grow c -> out.number(2).text(c.volume()).number(c.sizeBytes());
      case VolumeChange.Snapshot c -> out.number(3).list(c.snapshots(), each -> write(out, each));
      case VolumeChange.Clone c ->
          out.number(4)
              .text(c.source())
              .text(c.uuid())
              .text(c.name())
              .optionalFlag(c.thick())
              .texts(c.tags());
      case VolumeChange.Rollback c -> out.number(5).text(c.volume()).text(c.snapshot());
      case VolumeChange.Update c ->
          out.number(6)
              .text(c.volume())
              .optionalText(c.name())
              .texts(c.addTags())
              .texts(c.removeTags())
              .optionalFlag(c.trashed())
              .optionalFlag(c.frozen());
      case VolumeChange.Delete c -> out.number(7).text(c.volume());
      case VolumeChange.Batch c -> out.number(8).list(c.changes(), each -> write(out, each));
      case VolumeChange.RequireTags c -> out.number(9).text(c.volume()).texts(c.tags());
    };
  }

  public static VolumeChange change(Decoder in) {
    int kind = in.integer();
    return switch (kind) {
      case 1 ->
          new VolumeChange.Create(in.text(), in.text(), in.number(), options(in), in.sortedTexts());
      case 2 -> new VolumeChange.Grow(in.text(), in.number());
      case 3 -> new VolumeChange.Snapshot(in.list(() -> snapshot(in)));
      case 4 ->
          new VolumeChange.Clone(
              in.text(), in.text(), in.text(), in.optionalFlag(), in.sortedTexts());
      case 5 -> new VolumeChange.Rollback(in.text(), in.text());
      case 6 ->
          new VolumeChange.Update(
              in.text(),
              in.optionalText(),
              in.texts(),
              in.texts(),
              in.optionalFlag(),
              in.optionalFlag());
      case 7 -> new VolumeChange.Delete(in.text());
      case 8 -> new VolumeChange.Batch(in.list(() -> change(in)));
      case 9 -> new VolumeChange.RequireTags(in.text(), in.sortedTexts());
      default -> throw new IllegalArgumentException("unknown volume change type " + kind);
    };
  }

  static Encoder write(Encoder out, VolumeChange.Options options) {
    out.number(options.replicas()).number(options.minReplicas()).flag(options.thick());
    return out.optionalText(options.preferLocal()).flag(options.pinned());
  }

  static VolumeChange.Options options(Decoder in) {
    return new VolumeChange.Options(
        in.integer(), in.integer(), in.flag(), in.optionalText(), in.flag());
  }

  public static Encoder write(Encoder out, DatanodeStatus status) {
    out.text(status.node()).text(status.address()).text(status.host()).text(status.zone());
    out.number(status.incarnation()).number(status.version()).number(status.thinUsedBytes());
    out.list(status.disks(), disk -> write(out, disk));
    var tier = status.performance();
    out.flag(tier != null);
    if (tier != null) {
      out.number(tier.validBytes()).number(tier.thinUsedBytes());
      out.number(tier.thickUsedBytes()).number(tier.thickReservedBytes());
    }
    return out;
  }

  public static DatanodeStatus status(Decoder in) {
    return new DatanodeStatus(
        in.text(),
        in.text(),
        in.text(),
        in.text(),
        in.number(),
        in.number(),
        in.number(),
        in.list(() -> disk(in)),
        in.flag()
            ? new DatanodeStatus.Tier(in.number(), in.number(), in.number(), in.number())
            : null);
  }

  private static void write(Encoder out, VolumeChange.SnapshotOf snapshot) {
    out.text(snapshot.volume()).text(snapshot.uuid()).text(snapshot.name()).texts(snapshot.tags());
  }

  private static VolumeChange.SnapshotOf snapshot(Decoder in) {
    return new VolumeChange.SnapshotOf(in.text(), in.text(), in.text(), in.sortedTexts());
  }

  private static void write(Encoder out, DatanodeStatus.Disk disk) {
    out.text(disk.name()).flag(disk.performance());
    out.number(disk.capacityBytes()).number(disk.usedBytes()).optionalText(disk.failure());
  }

  private static DatanodeStatus.Disk disk(Decoder in) {
    return new DatanodeStatus.Disk(
        in.text(), in.flag(), in.number(), in.number(), in.optionalText());
  }
}
