package io.lumeo.cluster.metadata.codec;

import io.lumeo.block.holder.SerializedHolder;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ReplicaCounts;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.common.binary.BinaryDecoder;
import io.lumeo.common.binary.BinaryEncoder;

/// The codec for protocol records that are stored in the log or in a snapshot.
public final class ProtocolRecordCodec {
  private ProtocolRecordCodec() {}

  public static BinaryEncoder write(BinaryEncoder out, ClusterVolumeChange change) {
    return switch (change) {
      case ClusterVolumeChange.Create c ->
          write(out.number(1).text(c.uuid()).text(c.name()).number(c.sizeBytes()), c.options())
              .texts(c.tags());
      case ClusterVolumeChange.Grow c -> out.number(2).text(c.volume()).number(c.sizeBytes());
      case ClusterVolumeChange.Snapshot c ->
          out.number(3).list(c.snapshots(), each -> write(out, each));
      case ClusterVolumeChange.Clone c ->
          out.number(4)
              .text(c.source())
              .text(c.uuid())
              .text(c.name())
              .optionalFlag(c.thick())
              .texts(c.tags());
      case ClusterVolumeChange.Rollback c -> out.number(5).text(c.volume()).text(c.snapshot());
      case ClusterVolumeChange.Update c ->
          out.number(6)
              .text(c.volume())
              .optionalText(c.name())
              .texts(c.addTags())
              .texts(c.removeTags())
              .optionalFlag(c.trashed())
              .optionalFlag(c.frozen());
      case ClusterVolumeChange.Delete c -> out.number(7).text(c.volume());
      case ClusterVolumeChange.Batch c -> out.number(8).list(c.changes(), each -> write(out, each));
      case ClusterVolumeChange.RequireTags c -> out.number(9).text(c.volume()).texts(c.tags());
      case ClusterVolumeChange.SetReplicas c ->
          out.number(10)
              .text(c.volume())
              .number(c.counts().replicas())
              .number(c.counts().minReplicas());
      case ClusterVolumeChange.SetHolders c ->
          write(write(out.number(11).text(c.volume()), c.expected()), c.next()).flag(c.forced());
    };
  }

  public static ClusterVolumeChange readChange(BinaryDecoder in) {
    int kind = in.integer();
    return switch (kind) {
      case 1 ->
          new ClusterVolumeChange.Create(
              in.text(), in.text(), in.number(), readOptions(in), in.sortedTexts());
      case 2 -> new ClusterVolumeChange.Grow(in.text(), in.number());
      case 3 -> new ClusterVolumeChange.Snapshot(in.list(() -> readSnapshot(in)));
      case 4 ->
          new ClusterVolumeChange.Clone(
              in.text(), in.text(), in.text(), in.optionalFlag(), in.sortedTexts());
      case 5 -> new ClusterVolumeChange.Rollback(in.text(), in.text());
      case 6 ->
          new ClusterVolumeChange.Update(
              in.text(),
              in.optionalText(),
              in.texts(),
              in.texts(),
              in.optionalFlag(),
              in.optionalFlag());
      case 7 -> new ClusterVolumeChange.Delete(in.text());
      case 8 -> new ClusterVolumeChange.Batch(in.list(() -> readChange(in)));
      case 9 -> new ClusterVolumeChange.RequireTags(in.text(), in.sortedTexts());
      case 10 ->
          new ClusterVolumeChange.SetReplicas(
              in.text(), new ReplicaCounts(in.integer(), in.integer()));
      case 11 ->
          new ClusterVolumeChange.SetHolders(
              in.text(), readHolders(in), readHolders(in), in.flag());
      default -> throw new IllegalArgumentException("unknown volume change type " + kind);
    };
  }

  static BinaryEncoder write(BinaryEncoder out, ClusterVolumeChange.Options options) {
    out.number(options.replicas()).number(options.minReplicas()).flag(options.thick());
    return out.optionalText(options.preferLocal()).flag(options.pinned());
  }

  static ClusterVolumeChange.Options readOptions(BinaryDecoder in) {
    return new ClusterVolumeChange.Options(
        in.integer(), in.integer(), in.flag(), in.optionalText(), in.flag());
  }

  static BinaryEncoder write(BinaryEncoder out, VolumeHolders holders) {
    return out.number(holders.version())
        .list(holders.entries(), holder -> out.text(holder.serialized().encode()));
  }

  static VolumeHolders readHolders(BinaryDecoder in) {
    return new VolumeHolders(
        in.number(), in.list(() -> SerializedHolder.decode(in.text()).resolve()));
  }

  public static BinaryEncoder write(BinaryEncoder out, DatanodeStatus status) {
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

  public static DatanodeStatus readStatus(BinaryDecoder in) {
    return new DatanodeStatus(
        in.text(),
        in.text(),
        in.text(),
        in.text(),
        in.number(),
        in.number(),
        in.number(),
        in.list(() -> readDisk(in)),
        in.flag()
            ? new DatanodeStatus.TierUsage(in.number(), in.number(), in.number(), in.number())
            : null);
  }

  private static void write(BinaryEncoder out, ClusterVolumeChange.SnapshotSpec snapshot) {
    out.text(snapshot.volume()).text(snapshot.uuid()).text(snapshot.name()).texts(snapshot.tags());
  }

  private static ClusterVolumeChange.SnapshotSpec readSnapshot(BinaryDecoder in) {
    return new ClusterVolumeChange.SnapshotSpec(in.text(), in.text(), in.text(), in.sortedTexts());
  }

  private static void write(BinaryEncoder out, DatanodeStatus.DiskStatus disk) {
    out.text(disk.name()).flag(disk.performance());
    out.number(disk.capacityBytes()).number(disk.usedBytes()).optionalText(disk.failure());
  }

  private static DatanodeStatus.DiskStatus readDisk(BinaryDecoder in) {
    return new DatanodeStatus.DiskStatus(
        in.text(), in.flag(), in.number(), in.number(), in.optionalText());
  }
}
