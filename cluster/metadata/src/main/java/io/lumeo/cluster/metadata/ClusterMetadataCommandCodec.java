package io.lumeo.cluster.metadata;

import io.lumeo.cluster.metadata.codec.BackupLogEntryCodec;
import io.lumeo.cluster.metadata.codec.ProtocolRecordCodec;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.binary.BinaryDecoder;
import io.lumeo.common.binary.BinaryEncoder;
import java.io.ByteArrayOutputStream;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.List;

/// The binary codec for commands in the log: a type code followed by the components in order. The
/// log outlives a release, so the meaning and layout of a type code must never change. Thread-safe.
public final class ClusterMetadataCommandCodec {
  /// The number of reports or extents that safely fits in
  /// [io.lumeo.cluster.protocol.ReplicatedLog#MAX_COMMAND_BYTES].
  public static final int MAX_LIST_SIZE = 1000;

  private ClusterMetadataCommandCodec() {}

  public static byte[] encode(ClusterMetadataCommand command) {
    var out = new BinaryEncoder();
    write(out, command);
    return out.drain();
  }

  /// Returns what [#encode] would for a batch. The encodings of file changes are reused, because
  /// their JSON is costly. Other commands may refer to the texts of earlier ones.
  ///
  /// @param encoded the result of [#encode] for each of the batch's commands
  public static byte[] encodeBatch(ClusterMetadataCommand.Batch batch, List<byte[]> encoded) {
    if (!batch.commands().stream().allMatch(ClusterMetadataCommand.ChangeFiles.class::isInstance)) {
      return encode(batch);
    }
    var out = new ByteArrayOutputStream();
    out.writeBytes(new BinaryEncoder().number(21).number(encoded.size()).drain());
    encoded.forEach(out::writeBytes);
    return out.toByteArray();
  }

  /// Decodes the output of [#encode].
  ///
  /// @throws IllegalArgumentException if the entry is not a valid command in this release
  public static ClusterMetadataCommand decode(byte[] entry) {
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

  /// The oldest supported version whose masters can read and enforce the command.
  public static ProtocolVersion requiredVersion(ClusterMetadataCommand command) {
    return command instanceof ClusterMetadataCommand.RecordGateway
            || (command instanceof ClusterMetadataCommand.ChangeFiles files
                && (files.change() instanceof ClusterFileChange.SetBucketQuota
                    || files.change() instanceof ClusterFileChange.SetPublicPrefixes))
        ? new ProtocolVersion(1, 5)
        : ProtocolVersion.PREVIOUS;
  }

  private static void write(BinaryEncoder out, ClusterMetadataCommand command) {
    switch (command) {
      case ClusterMetadataCommand.ChangeVolumes c ->
          ProtocolRecordCodec.write(out.number(1).text(c.id()), c.change()).instant(c.at());
      case ClusterMetadataCommand.ChangeFiles c ->
          out.number(40).number(c.id()).json(c.change()).instant(c.at());
      case ClusterMetadataCommand.LiftFileLimit _ -> out.number(41);
      case ClusterMetadataCommand.ActivateProtocol _ -> out.number(45);
      case ClusterMetadataCommand.ExpireDueVersions c ->
          out.number(42).numbers(c.versions()).instant(c.at());
      case ClusterMetadataCommand.ReleaseUnlinked c -> out.number(54).numbers(c.versions());
      case ClusterMetadataCommand.AdvanceFileScans c -> out.number(43).instant(c.at());
      case ClusterMetadataCommand.LoadFileRows c ->
          out.number(44).number(c.attempt()).bytes(c.rows().toArray(ValueLayout.JAVA_BYTE));
      case ClusterMetadataCommand.ScanSpace _ -> out.number(2);
      case ClusterMetadataCommand.BackupCommand c -> BackupLogEntryCodec.write(out, c);
      case ClusterMetadataCommand.SetProfile c -> out.number(3).constant(c.profile());
      case ClusterMetadataCommand.ReportDatanode c ->
          ProtocolRecordCodec.write(out.number(4), c.status())
              .number(c.seenCommandIndex())
              .list(c.replicas(), each -> write(out, each));
      case ClusterMetadataCommand.SetLiveness c -> out.number(5).text(c.node()).flag(c.up());
      case ClusterMetadataCommand.SetMode c -> out.number(6).text(c.node()).constant(c.mode());
      case ClusterMetadataCommand.RecordGateway c -> out.number(80).json(c.gateway());
      case ClusterMetadataCommand.RemoveNode c -> out.number(7).text(c.node());
      case ClusterMetadataCommand.SetRepair c ->
          out.number(8).flag(c.rebalancing()).number(c.bytesPerSecond());
      case ClusterMetadataCommand.AddToken c ->
          out.number(9).text(c.secretHash()).constant(c.role()).instant(c.expires());
      case ClusterMetadataCommand.RedeemToken c ->
          out.number(10)
              .text(c.secretHash())
              .constant(c.node().role())
              .text(c.node().id())
              .text(c.keyHash())
              .instant(c.at());
      case ClusterMetadataCommand.RevokeTokens _ -> out.number(35);
      case ClusterMetadataCommand.RevokePeer c ->
          out.number(30).constant(c.peer().role()).text(c.peer().id());
      case ClusterMetadataCommand.GrantLease c ->
          out.number(11)
              .text(c.volume())
              .text(c.gateway())
              .text(c.address())
              .number(c.incarnation())
              .number(c.attachment())
              .number(c.resumeEpoch());
      case ClusterMetadataCommand.EndLease c -> out.number(12).text(c.volume()).number(c.epoch());
      case ClusterMetadataCommand.BeginOpen c ->
          out.number(13).text(c.volume()).number(c.epoch()).number(c.slot());
      case ClusterMetadataCommand.CommitOpen c ->
          out.number(14)
              .text(c.volume())
              .number(c.epoch())
              .number(c.slot())
              .number(c.pid())
              .number(c.generation())
              .texts(c.current());
      case ClusterMetadataCommand.CloseExtents c ->
          out.number(15)
              .text(c.volume())
              .number(c.epoch())
              .numbers(c.pids())
              .numbers(c.generations());
      case ClusterMetadataCommand.BeginRecovery c -> out.number(16).numbers(c.pids());
      case ClusterMetadataCommand.CommitRecovery c ->
          out.number(17)
              .number(c.generation())
              .list(c.extents(), each -> out.number(each.pid()).texts(each.current()));
      case ClusterMetadataCommand.AddReplica c -> out.number(18).number(c.pid()).text(c.node());
      case ClusterMetadataCommand.MarkReplicaCurrent c ->
          out.number(19).number(c.pid()).number(c.version()).text(c.node());
      case ClusterMetadataCommand.DropReplica c ->
          out.number(20)
              .number(c.pid())
              .number(c.version())
              .text(c.node())
              .flag(c.keepAssignment());
      case ClusterMetadataCommand.BeginErasureCoding c ->
          out.number(66).text(c.volume()).number(c.blocks()).number(c.data()).number(c.parity());
      case ClusterMetadataCommand.FinishErasureCoding c ->
          out.number(67).text(c.volume()).number(c.version());
      case ClusterMetadataCommand.AbortErasureCoding c -> out.number(68).text(c.volume());
      case ClusterMetadataCommand.Batch c ->
          out.number(21).list(c.commands(), each -> write(out, each));
      case ClusterMetadataCommand.MarkLost c -> out.number(23).number(c.pid()).number(c.version());
      case ClusterMetadataCommand.Salvage c ->
          out.number(24).text(c.volume()).numbers(c.pids()).flag(c.discard());
      case ClusterMetadataCommand.AbortOpen c -> out.number(22).number(c.pid()).number(c.version());
    }
  }

  private static ClusterMetadataCommand read(BinaryDecoder in) {
    int kind = in.integer();
    return switch (kind) {
      case 1 ->
          new ClusterMetadataCommand.ChangeVolumes(
              in.text(), ProtocolRecordCodec.readChange(in), in.instant());
      case 2 -> new ClusterMetadataCommand.ScanSpace();
      case 47, 70, 71, 72, 73, 74, 75 -> BackupLogEntryCodec.read(kind, in);
      case 3 -> new ClusterMetadataCommand.SetProfile(in.constant(SpaceAccountingProfile.values()));
      case 4 ->
          new ClusterMetadataCommand.ReportDatanode(
              ProtocolRecordCodec.readStatus(in), in.number(), in.list(() -> readUsage(in)));
      case 5 -> new ClusterMetadataCommand.SetLiveness(in.text(), in.flag());
      case 6 -> new ClusterMetadataCommand.SetMode(in.text(), in.constant(NodeMode.values()));
      case 80 -> new ClusterMetadataCommand.RecordGateway(in.json(ClusterStatus.GatewayInfo.class));
      case 7 -> new ClusterMetadataCommand.RemoveNode(in.text());
      case 8 -> new ClusterMetadataCommand.SetRepair(in.flag(), in.number());
      case 9 ->
          new ClusterMetadataCommand.AddToken(
              in.text(), in.constant(PeerIdentity.Role.values()), in.instant());
      case 10 ->
          new ClusterMetadataCommand.RedeemToken(
              in.text(),
              new PeerIdentity(in.constant(PeerIdentity.Role.values()), in.text()),
              in.text(),
              in.instant());
      case 35 -> new ClusterMetadataCommand.RevokeTokens();
      case 30 ->
          new ClusterMetadataCommand.RevokePeer(
              new PeerIdentity(in.constant(PeerIdentity.Role.values()), in.text()));
      case 11 ->
          new ClusterMetadataCommand.GrantLease(
              in.text(), in.text(), in.text(), in.number(), in.number(), in.number());
      case 12 -> new ClusterMetadataCommand.EndLease(in.text(), in.number());
      case 13 -> new ClusterMetadataCommand.BeginOpen(in.text(), in.number(), in.integer());
      case 14 ->
          new ClusterMetadataCommand.CommitOpen(
              in.text(), in.number(), in.integer(), in.number(), in.number(), in.texts());
      case 15 ->
          new ClusterMetadataCommand.CloseExtents(
              in.text(), in.number(), in.numbers(), in.numbers());
      case 16 -> new ClusterMetadataCommand.BeginRecovery(in.numbers());
      case 17 ->
          new ClusterMetadataCommand.CommitRecovery(
              in.number(),
              in.list(() -> new ClusterMetadataCommand.RecoveredExtent(in.number(), in.texts())));
      case 18 -> new ClusterMetadataCommand.AddReplica(in.number(), in.text());
      case 19 -> new ClusterMetadataCommand.MarkReplicaCurrent(in.number(), in.number(), in.text());
      case 20 ->
          new ClusterMetadataCommand.DropReplica(in.number(), in.number(), in.text(), in.flag());
      case 66 ->
          new ClusterMetadataCommand.BeginErasureCoding(
              in.text(), in.integer(), in.integer(), in.integer());
      case 67 -> new ClusterMetadataCommand.FinishErasureCoding(in.text(), in.number());
      case 68 -> new ClusterMetadataCommand.AbortErasureCoding(in.text());
      case 21 -> new ClusterMetadataCommand.Batch(in.list(() -> read(in)));
      case 22 -> new ClusterMetadataCommand.AbortOpen(in.number(), in.number());
      case 40 ->
          new ClusterMetadataCommand.ChangeFiles(
              in.number(), in.json(ClusterFileChange.class), in.instant());
      case 41 -> new ClusterMetadataCommand.LiftFileLimit();
      case 45 -> new ClusterMetadataCommand.ActivateProtocol();
      case 42 -> new ClusterMetadataCommand.ExpireDueVersions(in.numbers(), in.instant());
      case 54 -> new ClusterMetadataCommand.ReleaseUnlinked(in.numbers());
      case 43 -> new ClusterMetadataCommand.AdvanceFileScans(in.instant());
      case 44 ->
          new ClusterMetadataCommand.LoadFileRows(in.number(), MemorySegment.ofArray(in.bytes()));
      case 23 -> new ClusterMetadataCommand.MarkLost(in.number(), in.number());
      case 24 -> new ClusterMetadataCommand.Salvage(in.text(), in.numbers(), in.flag());
      default -> throw new IllegalArgumentException("unknown command type " + kind);
    };
  }

  private static void write(BinaryEncoder out, ClusterMetadataCommand.ReplicaUsage usage) {
    out.number(usage.pid()).number(usage.heldBlocks()).flag(usage.thin());
    out.number(usage.provisionIndex()).number(usage.sharedBlocks()).number(usage.mappedBlocks());
  }

  private static ClusterMetadataCommand.ReplicaUsage readUsage(BinaryDecoder in) {
    return new ClusterMetadataCommand.ReplicaUsage(
        in.number(), in.integer(), in.flag(), in.number(), in.integer(), in.integer());
  }
}
