package io.lumeo.cluster.metadata;

import io.lumeo.cluster.metadata.codec.BackupCodec;
import io.lumeo.cluster.metadata.codec.Decoder;
import io.lumeo.cluster.metadata.codec.Encoder;
import io.lumeo.cluster.metadata.codec.ProtocolCodec;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.files.FileChange;

/// The binary codec for commands in the log: a type code followed by the components in order. The
/// log outlives a release, so the meaning and layout of a type code must never change. Thread-safe.
public final class CommandCodec {
  /// The number of reports or extents that safely fits in
  /// [io.lumeo.cluster.protocol.ReplicatedLog#MAX_COMMAND_BYTES].
  public static final int MAX_LIST = 1000;

  private CommandCodec() {}

  public static byte[] encode(Command command) {
    var out = new Encoder();
    write(out, command);
    return out.take();
  }

  /// Decodes the output of [#encode].
  ///
  /// @throws IllegalArgumentException if the entry is not a valid command in this release
  public static Command decode(byte[] entry) {
    var in = new Decoder(entry);
    try {
      var command = read(in);
      Decoder.require(in.isAtEnd(), "unexpected trailing bytes");
      return command;
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "cannot decode an entry of the masters' log: " + e.getMessage(), e);
    }
  }

  /// The first version whose masters can read the command. No command has been added since the
  /// first version; `LogFormatTest` fails if a later one is not distinguished here.
  public static ProtocolVersion since(Command command) {
    return ProtocolVersion.FIRST;
  }

  private static void write(Encoder out, Command command) {
    switch (command) {
      case Command.ChangeVolumes c ->
          ProtocolCodec.write(out.number(1).text(c.id()), c.change()).instant(c.at());
      case Command.ChangeFiles c -> out.number(40).number(c.id()).json(c.change()).instant(c.at());
      case Command.Scan _ -> out.number(2);
      case Command.OfBackups c -> BackupCodec.write(out, c);
      case Command.SetProfile c -> out.number(3).constant(c.profile());
      case Command.Report c ->
          ProtocolCodec.write(out.number(4), c.status())
              .number(c.seenDecision())
              .list(c.replicas(), each -> write(out, each));
      case Command.SetLiveness c -> out.number(5).text(c.node()).flag(c.up());
      case Command.SetMode c -> out.number(6).text(c.node()).constant(c.mode());
      case Command.RemoveNode c -> out.number(7).text(c.node());
      case Command.SetRepair c -> out.number(8).flag(c.rebalancing()).number(c.bytesPerSecond());
      case Command.AddToken c ->
          out.number(9).text(c.secretHash()).constant(c.role()).instant(c.expires());
      case Command.SpendToken c ->
          out.number(10)
              .text(c.secretHash())
              .constant(c.node().role())
              .text(c.node().id())
              .text(c.keyHash())
              .instant(c.at());
      case Command.Revoke c -> out.number(30).constant(c.peer().role()).text(c.peer().id());
      case Command.GrantLease c ->
          out.number(11)
              .text(c.volume())
              .text(c.gateway())
              .text(c.address())
              .number(c.incarnation())
              .number(c.attachment())
              .number(c.resumes());
      case Command.EndLease c -> out.number(12).text(c.volume()).number(c.epoch());
      case Command.BeginOpen c ->
          out.number(13).text(c.volume()).number(c.epoch()).number(c.slot());
      case Command.CommitOpen c ->
          out.number(14)
              .text(c.volume())
              .number(c.epoch())
              .number(c.slot())
              .number(c.pid())
              .number(c.generation())
              .texts(c.current());
      case Command.CloseExtents c ->
          out.number(15)
              .text(c.volume())
              .number(c.epoch())
              .numbers(c.pids())
              .numbers(c.generations());
      case Command.BeginRecovery c -> out.number(16).numbers(c.pids());
      case Command.CommitRecovery c ->
          out.number(17)
              .number(c.generation())
              .list(c.extents(), each -> out.number(each.pid()).texts(each.current()));
      case Command.AddReplica c -> out.number(18).number(c.pid()).text(c.node());
      case Command.ReplicaSynced c ->
          out.number(19).number(c.pid()).number(c.version()).text(c.node());
      case Command.DropReplica c ->
          out.number(20).number(c.pid()).number(c.version()).text(c.node()).flag(c.keepPlace());
      case Command.BeginCoding c ->
          out.number(66).text(c.volume()).number(c.blocks()).number(c.data()).number(c.parity());
      case Command.FinishCoding c -> out.number(67).text(c.volume()).number(c.version());
      case Command.AbandonCoding c -> out.number(68).text(c.volume());
      case Command.Batch c -> out.number(21).list(c.commands(), each -> write(out, each));
      case Command.MarkLost c -> out.number(23).number(c.pid()).number(c.version());
      case Command.Salvage c -> out.number(24).text(c.volume()).numbers(c.pids()).flag(c.discard());
      case Command.AbandonOpen c -> out.number(22).number(c.pid()).number(c.version());
    }
  }

  private static Command read(Decoder in) {
    int kind = in.integer();
    return switch (kind) {
      case 1 -> new Command.ChangeVolumes(in.text(), ProtocolCodec.change(in), in.instant());
      case 2 -> new Command.Scan();
      case 70, 71, 72, 73, 74, 75 -> BackupCodec.read(kind, in);
      case 3 -> new Command.SetProfile(in.constant(SpaceProfile.values()));
      case 4 -> new Command.Report(ProtocolCodec.status(in), in.number(), in.list(() -> usage(in)));
      case 5 -> new Command.SetLiveness(in.text(), in.flag());
      case 6 -> new Command.SetMode(in.text(), in.constant(NodeMode.values()));
      case 7 -> new Command.RemoveNode(in.text());
      case 8 -> new Command.SetRepair(in.flag(), in.number());
      case 9 -> new Command.AddToken(in.text(), in.constant(Peer.Role.values()), in.instant());
      case 10 ->
          new Command.SpendToken(
              in.text(),
              new Peer(in.constant(Peer.Role.values()), in.text()),
              in.text(),
              in.instant());
      case 30 -> new Command.Revoke(new Peer(in.constant(Peer.Role.values()), in.text()));
      case 11 ->
          new Command.GrantLease(
              in.text(), in.text(), in.text(), in.number(), in.number(), in.number());
      case 12 -> new Command.EndLease(in.text(), in.number());
      case 13 -> new Command.BeginOpen(in.text(), in.number(), in.integer());
      case 14 ->
          new Command.CommitOpen(
              in.text(), in.number(), in.integer(), in.number(), in.number(), in.texts());
      case 15 -> new Command.CloseExtents(in.text(), in.number(), in.numbers(), in.numbers());
      case 16 -> new Command.BeginRecovery(in.numbers());
      case 17 ->
          new Command.CommitRecovery(
              in.number(), in.list(() -> new Command.Recovered(in.number(), in.texts())));
      case 18 -> new Command.AddReplica(in.number(), in.text());
      case 19 -> new Command.ReplicaSynced(in.number(), in.number(), in.text());
      case 20 -> new Command.DropReplica(in.number(), in.number(), in.text(), in.flag());
      case 66 -> new Command.BeginCoding(in.text(), in.integer(), in.integer(), in.integer());
      case 67 -> new Command.FinishCoding(in.text(), in.number());
      case 68 -> new Command.AbandonCoding(in.text());
      case 21 -> new Command.Batch(in.list(() -> read(in)));
      case 22 -> new Command.AbandonOpen(in.number(), in.number());
      case 40 -> new Command.ChangeFiles(in.number(), in.json(FileChange.class), in.instant());
      case 23 -> new Command.MarkLost(in.number(), in.number());
      case 24 -> new Command.Salvage(in.text(), in.numbers(), in.flag());
      default -> throw new IllegalArgumentException("unknown command type " + kind);
    };
  }

  private static void write(Encoder out, Command.Usage usage) {
    out.number(usage.pid()).number(usage.heldBlocks()).flag(usage.thin());
    out.number(usage.provisioned()).number(usage.sharedBlocks()).number(usage.mappedBlocks());
  }

  private static Command.Usage usage(Decoder in) {
    return new Command.Usage(
        in.number(), in.integer(), in.flag(), in.number(), in.integer(), in.integer());
  }
}
