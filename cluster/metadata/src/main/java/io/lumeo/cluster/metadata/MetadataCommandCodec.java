package io.lumeo.cluster.metadata;

import io.lumeo.cluster.metadata.codec.BackupCodec;
import io.lumeo.cluster.metadata.codec.BinaryDecoder;
import io.lumeo.cluster.metadata.codec.BinaryEncoder;
import io.lumeo.cluster.metadata.codec.ProtocolCodec;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.files.FileChange;

/// The binary codec for commands in the log: a type code followed by the components in order. The
/// log outlives a release, so the meaning and layout of a type code must never change. Thread-safe.
public final class MetadataCommandCodec {
  /// The number of reports or extents that safely fits in
  /// [io.lumeo.cluster.protocol.ReplicatedLog#MAX_COMMAND_BYTES].
  public static final int MAX_LIST_SIZE = 1000;

  private MetadataCommandCodec() {}

  public static byte[] encode(MetadataCommand command) {
    var out = new BinaryEncoder();
    write(out, command);
    return out.drain();
  }

  /// Decodes the output of [#encode].
  ///
  /// @throws IllegalArgumentException if the entry is not a valid command in this release
  public static MetadataCommand decode(byte[] entry) {
    var in = new BinaryDecoder(entry);
    try {
      var command = read(in);
      BinaryDecoder.require(in.isAtEnd(), "unexpected trailing bytes");
      return command;
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "cannot decode an entry of the masters' log: " + e.getMessage(), e);
    }
  }

  /// The first version whose masters can read the command. No command has been added since the
  /// first version; `LogFormatTest` fails if a later one is not distinguished here.
  public static ProtocolVersion requiredVersion(MetadataCommand command) {
    return ProtocolVersion.FIRST;
  }

  private static void write(BinaryEncoder out, MetadataCommand command) {
    switch (command) {
      case MetadataCommand.ChangeVolumes c ->
          ProtocolCodec.write(out.number(1).text(c.id()), c.change()).instant(c.at());
      case MetadataCommand.ChangeFiles c ->
          out.number(40).number(c.id()).json(c.change()).instant(c.at());
      case MetadataCommand.ScanSpace _ -> out.number(2);
      case MetadataCommand.BackupCommand c -> BackupCodec.write(out, c);
      case MetadataCommand.SetProfile c -> out.number(3).constant(c.profile());
      case MetadataCommand.ReportDatanode c ->
          ProtocolCodec.write(out.number(4), c.status())
              .number(c.seenCommandIndex())
              .list(c.replicas(), each -> write(out, each));
      case MetadataCommand.SetLiveness c -> out.number(5).text(c.node()).flag(c.up());
      case MetadataCommand.SetMode c -> out.number(6).text(c.node()).constant(c.mode());
      case MetadataCommand.RemoveNode c -> out.number(7).text(c.node());
      case MetadataCommand.SetRepair c ->
          out.number(8).flag(c.rebalancing()).number(c.bytesPerSecond());
      case MetadataCommand.AddToken c ->
          out.number(9).text(c.secretHash()).constant(c.role()).instant(c.expires());
      case MetadataCommand.RedeemToken c ->
          out.number(10)
              .text(c.secretHash())
              .constant(c.node().role())
              .text(c.node().id())
              .text(c.keyHash())
              .instant(c.at());
      case MetadataCommand.RevokePeer c ->
          out.number(30).constant(c.peer().role()).text(c.peer().id());
      case MetadataCommand.GrantLease c ->
          out.number(11)
              .text(c.volume())
              .text(c.gateway())
              .text(c.address())
              .number(c.incarnation())
              .number(c.attachment())
              .number(c.resumeEpoch());
      case MetadataCommand.EndLease c -> out.number(12).text(c.volume()).number(c.epoch());
      case MetadataCommand.BeginOpen c ->
          out.number(13).text(c.volume()).number(c.epoch()).number(c.slot());
      case MetadataCommand.CommitOpen c ->
          out.number(14)
              .text(c.volume())
              .number(c.epoch())
              .number(c.slot())
              .number(c.pid())
              .number(c.generation())
              .texts(c.current());
      case MetadataCommand.CloseExtents c ->
          out.number(15)
              .text(c.volume())
              .number(c.epoch())
              .numbers(c.pids())
              .numbers(c.generations());
      case MetadataCommand.BeginRecovery c -> out.number(16).numbers(c.pids());
      case MetadataCommand.CommitRecovery c ->
          out.number(17)
              .number(c.generation())
              .list(c.extents(), each -> out.number(each.pid()).texts(each.current()));
      case MetadataCommand.AddReplica c -> out.number(18).number(c.pid()).text(c.node());
      case MetadataCommand.MarkReplicaCurrent c ->
          out.number(19).number(c.pid()).number(c.version()).text(c.node());
      case MetadataCommand.DropReplica c ->
          out.number(20)
              .number(c.pid())
              .number(c.version())
              .text(c.node())
              .flag(c.keepAssignment());
      case MetadataCommand.BeginErasureCoding c ->
          out.number(66).text(c.volume()).number(c.blocks()).number(c.data()).number(c.parity());
      case MetadataCommand.FinishErasureCoding c ->
          out.number(67).text(c.volume()).number(c.version());
      case MetadataCommand.AbortErasureCoding c -> out.number(68).text(c.volume());
      case MetadataCommand.Batch c -> out.number(21).list(c.commands(), each -> write(out, each));
      case MetadataCommand.MarkLost c -> out.number(23).number(c.pid()).number(c.version());
      case MetadataCommand.Salvage c ->
          out.number(24).text(c.volume()).numbers(c.pids()).flag(c.discard());
      case MetadataCommand.AbortOpen c -> out.number(22).number(c.pid()).number(c.version());
    }
  }

  private static MetadataCommand read(BinaryDecoder in) {
    int kind = in.integer();
    return switch (kind) {
      case 1 ->
          new MetadataCommand.ChangeVolumes(in.text(), ProtocolCodec.readChange(in), in.instant());
      case 2 -> new MetadataCommand.ScanSpace();
      case 70, 71, 72, 73, 74, 75 -> BackupCodec.read(kind, in);
      case 3 -> new MetadataCommand.SetProfile(in.constant(SpaceAccountingProfile.values()));
      case 4 ->
          new MetadataCommand.ReportDatanode(
              ProtocolCodec.readStatus(in), in.number(), in.list(() -> readUsage(in)));
      case 5 -> new MetadataCommand.SetLiveness(in.text(), in.flag());
      case 6 -> new MetadataCommand.SetMode(in.text(), in.constant(NodeMode.values()));
      case 7 -> new MetadataCommand.RemoveNode(in.text());
      case 8 -> new MetadataCommand.SetRepair(in.flag(), in.number());
      case 9 ->
          new MetadataCommand.AddToken(
              in.text(), in.constant(PeerIdentity.Role.values()), in.instant());
      case 10 ->
          new MetadataCommand.RedeemToken(
              in.text(),
              new PeerIdentity(in.constant(PeerIdentity.Role.values()), in.text()),
              in.text(),
              in.instant());
      case 30 ->
          new MetadataCommand.RevokePeer(
              new PeerIdentity(in.constant(PeerIdentity.Role.values()), in.text()));
      case 11 ->
          new MetadataCommand.GrantLease(
              in.text(), in.text(), in.text(), in.number(), in.number(), in.number());
      case 12 -> new MetadataCommand.EndLease(in.text(), in.number());
      case 13 -> new MetadataCommand.BeginOpen(in.text(), in.number(), in.integer());
      case 14 ->
          new MetadataCommand.CommitOpen(
              in.text(), in.number(), in.integer(), in.number(), in.number(), in.texts());
      case 15 ->
          new MetadataCommand.CloseExtents(in.text(), in.number(), in.numbers(), in.numbers());
      case 16 -> new MetadataCommand.BeginRecovery(in.numbers());
      case 17 ->
          new MetadataCommand.CommitRecovery(
              in.number(),
              in.list(() -> new MetadataCommand.RecoveredExtent(in.number(), in.texts())));
      case 18 -> new MetadataCommand.AddReplica(in.number(), in.text());
      case 19 -> new MetadataCommand.MarkReplicaCurrent(in.number(), in.number(), in.text());
      case 20 -> new MetadataCommand.DropReplica(in.number(), in.number(), in.text(), in.flag());
      case 66 ->
          new MetadataCommand.BeginErasureCoding(
              in.text(), in.integer(), in.integer(), in.integer());
      case 67 -> new MetadataCommand.FinishErasureCoding(in.text(), in.number());
      case 68 -> new MetadataCommand.AbortErasureCoding(in.text());
      case 21 -> new MetadataCommand.Batch(in.list(() -> read(in)));
      case 22 -> new MetadataCommand.AbortOpen(in.number(), in.number());
      case 40 ->
          new MetadataCommand.ChangeFiles(in.number(), in.json(FileChange.class), in.instant());
      case 23 -> new MetadataCommand.MarkLost(in.number(), in.number());
      case 24 -> new MetadataCommand.Salvage(in.text(), in.numbers(), in.flag());
      default -> throw new IllegalArgumentException("unknown command type " + kind);
    };
  }

  private static void write(BinaryEncoder out, MetadataCommand.ReplicaUsage usage) {
    out.number(usage.pid()).number(usage.heldBlocks()).flag(usage.thin());
    out.number(usage.provisionIndex()).number(usage.sharedBlocks()).number(usage.mappedBlocks());
  }

  private static MetadataCommand.ReplicaUsage readUsage(BinaryDecoder in) {
    return new MetadataCommand.ReplicaUsage(
        in.number(), in.integer(), in.flag(), in.number(), in.integer(), in.integer());
  }
}
