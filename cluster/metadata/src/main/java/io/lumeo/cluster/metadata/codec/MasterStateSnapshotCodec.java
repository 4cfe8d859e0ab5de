package io.lumeo.cluster.metadata.codec;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.ExtentProvisioningType;
import io.lumeo.cluster.metadata.LeaseHolder;
import io.lumeo.cluster.metadata.MetadataLimits;
import io.lumeo.cluster.metadata.SpaceAccountingProfile;
import io.lumeo.cluster.metadata.VolumeMetadata;
import io.lumeo.cluster.metadata.kv.KeyValueStore;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.ClusterVolumeRow;
import io.lumeo.cluster.metadata.tables.DatanodeRow;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.VolumeLineage;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.VolumeLease;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.binary.BinaryDecoder;
import io.lumeo.common.binary.BinaryEncoder;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/// The codec for the heap's part of the masters' state. A header is followed by datanodes, extents,
/// volumes, leases, tokens, enrolled peers, recent changes, stale lineages and gateways, each as a
/// count followed by rows. It uses [RaftSnapshotFrameCodec], and never splits a row across frames.
/// Indexes and reference counts are recomputed on load.
public final class MasterStateSnapshotCodec {
  private static final String MAGIC = "lumeofs-state";
  private static final int FORMAT = 6;

  /// That of releases 0.3.0 and 0.4.0. It is written while a master of theirs may have to read it:
  /// no gateway is recorded until all are upgraded.
  private static final int FORMAT_WITHOUT_GATEWAYS = 5;

  /// That of release 0.2.0.
  private static final int FORMAT_WITHOUT_HOLDERS = 4;

  /// The format of release 0.1.0, which includes the files.
  private static final int LEGACY_FORMAT = 2;

  private MasterStateSnapshotCodec() {}

  /// Writes a snapshot.
  public static void write(ClusterMetadataTables tables, OutputStream stream) throws IOException {
    new TableWriter(tables, stream).run();
    FileTablesCodec.write(tables.files, stream);
  }

  /// Reads a snapshot. One of release 0.1.0 replaces the content of the store.
  ///
  /// @throws ClusterException `DAMAGED` if it is corrupt, `INVALID` if it has a different format or
  ///   geometry
  public static ClusterMetadataTables read(
      ExtentGeometry geometry, MetadataLimits limits, KeyValueStore store, InputStream stream)
      throws IOException {
    try {
      return new TableReader(new ClusterMetadataTables(geometry, limits, store), stream).run();
    } catch (IllegalArgumentException e) {
      throw RaftSnapshotFrameCodec.damaged(String.valueOf(e.getMessage()));
    }
  }

  private static final class TableWriter {
    private final ClusterMetadataTables tables;
    private final OutputStream stream;
    private final RaftSnapshotFrameCodec frames = new RaftSnapshotFrameCodec();
    private final BinaryEncoder out = new BinaryEncoder();
    private final Set<VolumeLineage> lineages = new HashSet<>();
    private long previousPid;

    TableWriter(ClusterMetadataTables tables, OutputStream stream) {
      this.tables = tables;
      this.stream = stream;
    }

    void run() throws IOException {
      out.text(MAGIC).number(tables.gateways.isEmpty() ? FORMAT_WITHOUT_GATEWAYS : FORMAT);
      out.number(tables.geometry.blockBytes()).number(tables.geometry.extentBlocks());
      out.number(tables.commandIndex).number(tables.lastPid).constant(tables.profile);
      out.flag(tables.repair.rebalancing()).number(tables.repair.bytesPerSecond());
      out.number(tables.volumeChangeCount).number(tables.scanCursor).flag(tables.scanUnfinished);
      writeRows(tables.nodes.values(), this::writeNode);
      writeRows(tables.extents.all(), this::writeExtent);
      writeRows(tables.volumes.values(), this::writeVolume);
      writeRows(tables.leases.values(), this::writeLease);
      writeRows(tables.tokens.entrySet(), each -> writeToken(each.getKey(), each.getValue()));
      writeRows(tables.enrolled.entrySet(), each -> writePeer(each.getKey(), each.getValue()));
      writeRows(
          tables.recentChanges.entrySet(), each -> out.text(each.getKey()).number(each.getValue()));
      writeRows(tables.staleLineages, this::writeLineage);
      if (!tables.gateways.isEmpty()) {
        writeRows(tables.gateways.values(), out::json);
      }
      BackupLogEntryCodec.write(out, tables);
      out.number(tables.backups.loadAttempt);
      out.flag(tables.files.isProtocolActivated).flag(tables.files.isMarkingTrash);
      out.flag(tables.backups.isExpiryPaused).numbers(List.copyOf(tables.backups.lostSegments));
      frames.write(stream, out.drain());
    }

    private <T> void writeRows(Collection<T> rows, Consumer<T> write) throws IOException {
      frames.writeRows(stream, out, rows, write);
    }

    private void writeNode(DatanodeRow node) {
      ProtocolRecordCodec.write(out.number(node.index), node.status());
      out.flag(node.up).constant(node.mode).flag(node.tierFull);
    }

    private void writeExtent(ExtentRow extent) {
      out.number(extent.pid - previousPid).number(extent.origin);
      previousPid = extent.pid;
      writeLineage(extent.lineage);
      out.constant(extent.provisioning).constant(extent.phase).flag(extent.debt);
      out.number(extent.generation).number(extent.pendingGeneration);
      out.number(extent.version).number(extent.provisionIndex);
      out.number(extent.parent == null ? 0 : extent.parent.pid);
      writeNumbers(extent.replicas);
    }

    private void writeVolume(ClusterVolumeRow row) {
      var volume = row.volume;
      out.text(volume.uuid()).text(volume.name()).flag(volume.snapshot()).flag(volume.trashed());
      ProtocolRecordCodec.write(out.number(volume.sizeBytes()), volume.options());
      out.optionalText(volume.origin()).instant(volume.createdAt()).texts(volume.tags());
      writeLineage(row.lineage);
      out.number(row.sharedBytes).number(row.uniqueBytes).number(row.mappedBytes);
      out.number(row.resumableEpoch);
      ProtocolRecordCodec.write(out, row.storedHolders);
      out.list(Arrays.asList(row.slots), extent -> out.number(extent.pid));
      writeNumbers(row.cow.toLongArray());
      out.list(
          row.pendingChildren.entrySet(),
          each -> out.number(each.getKey()).number(each.getValue().pid));
      writeNumbers(row.active.page(0, row.active.size()));
    }

    private void writeLease(LeaseHolder holder) {
      out.text(holder.lease().volume()).number(holder.lease().epoch());
      out.text(holder.gateway()).text(holder.address());
      out.number(holder.incarnation()).number(holder.attachment());
    }

    private void writeToken(String secretHash, ClusterMetadataTables.JoinTokenRow token) {
      out.text(secretHash).constant(token.role()).instant(token.expires());
      out.optionalText(token.redeemedBy());
    }

    private void writePeer(PeerIdentity peer, int revocations) {
      out.constant(peer.role()).text(peer.id()).number(revocations);
    }

    /// Writes the id, and on first occurrence the other fields. A replica count of 0 marks a
    /// stripe.
    private void writeLineage(VolumeLineage lineage) {
      out.number(lineage.id);
      if (lineages.add(lineage)) {
        var stripe = lineage.stripe;
        if (stripe == null) {
          out.number(lineage.initialReplicas).optionalText(lineage.preferLocal);
        } else {
          out.number(0).number(stripe.data).number(stripe.blocks);
        }
      }
    }

    private void writeNumbers(long[] values) {
      out.number(values.length);
      for (long value : values) {
        out.number(value);
      }
    }
  }

  private static final class TableReader {
    private static final ExtentProvisioningType[] PROVISIONINGS = ExtentProvisioningType.values();
    private static final ExtentMetadata.Phase[] PHASES = ExtentMetadata.Phase.values();

    private final ClusterMetadataTables tables;
    private final InputStream stream;
    private final RaftSnapshotFrameCodec frames = new RaftSnapshotFrameCodec();
    private final BinaryDecoder in = new BinaryDecoder(new byte[0]);
    private final Map<Long, VolumeLineage> lineages = new HashMap<>();
    private int format;
    private long previousPid;

    TableReader(ClusterMetadataTables tables, InputStream stream) {
      this.tables = tables;
      this.stream = stream;
    }

    ClusterMetadataTables run() throws IOException {
      in.resume(frames.read(stream));
      readHeader();
      readRows(this::readNode);
      readRows(this::readExtent);
      readRows(this::readVolume);
      readRows(this::readLease);
      readRows(this::readToken);
      readRows(this::readPeer);
      readRows(() -> tables.recentChanges.put(in.text(), in.number()));
      readRows(() -> tables.staleLineages.add(readLineage()));
      if (format > FORMAT_WITHOUT_GATEWAYS) {
        readRows(this::readGateway);
      }
      BackupLogEntryCodec.read(in, tables);
      tables.backups.loadAttempt = tables.isMigrated ? 0 : in.number();
      if (format > FORMAT_WITHOUT_HOLDERS) {
        tables.files.isProtocolActivated = in.flag();
        tables.files.isMarkingTrash = in.flag();
        tables.backups.isExpiryPaused = in.flag();
        tables.backups.lostSegments.addAll(in.numbers());
      }
      tables.extents.all().forEach(extent -> tables.accounting.account(extent, 1));
      FileTablesCodec.read(tables.files, stream, tables.isMigrated);
      tables.accounting.stripes.refresh();
      return tables;
    }

    private void readHeader() throws ClusterException {
      BinaryDecoder.require(in.text().equals(MAGIC), "bad magic number");
      format = in.integer();
      if (format < FORMAT_WITHOUT_HOLDERS && format != LEGACY_FORMAT) {
        throw new ClusterException(
            Code.INVALID,
            ("the master's metadata snapshot has format %d, which only unreleased builds wrote;"
                    + " run the build that wrote it, and copy the data to a new cluster")
                .formatted(format));
      }
      if (format > FORMAT) {
        throw new ClusterException(
            Code.INVALID,
            ("the master's metadata snapshot has format %d, but this release supports"
                    + " format %d; upgrade Lumeo")
                .formatted(format, FORMAT));
      }
      tables.isMigrated = format == LEGACY_FORMAT;
      var geometry = new ExtentGeometry(in.integer(), in.integer());
      if (!geometry.equals(tables.geometry)) {
        throw new ClusterException(
            Code.INVALID,
            "the master's metadata snapshot belongs to another cluster: found %s, expected %s"
                .formatted(geometry, tables.geometry));
      }
      tables.commandIndex = in.number();
      tables.lastPid = in.number();
      tables.profile = in.constant(SpaceAccountingProfile.values());
      tables.repair = new ClusterMetadataCommand.SetRepair(in.flag(), in.number());
      tables.volumeChangeCount = in.number();
      tables.scanCursor = in.number();
      tables.scanUnfinished = in.flag();
    }

    private void readRows(Runnable read) throws IOException {
      for (int left = in.integer(); left > 0; left--) {
        if (in.isAtEnd()) {
          in.resume(frames.read(stream));
        }
        read.run();
      }
    }

    private void readNode() {
      var node = new DatanodeRow(in.integer(), tables.geometry, ProtocolRecordCodec.readStatus(in));
      node.up = in.flag();
      node.mode = in.constant(NodeMode.values());
      node.tierFull = in.flag();
      tables.add(node);
    }

    private void readExtent() {
      previousPid += in.number();
      var extent =
          new ExtentRow(previousPid, in.number(), readLineage(), in.constant(PROVISIONINGS));
      extent.phase = in.constant(PHASES);
      extent.debt = in.flag();
      extent.generation = in.number();
      extent.pendingGeneration = in.number();
      extent.version = in.number();
      extent.provisionIndex = in.number();
      long parent = in.number();
      if (parent != 0) {
        tables.extents.require(parent).addChild(extent);
      }
      extent.replicas = readNumbers();
      tables.extents.add(extent);
    }

    private void readVolume() {
      var volume =
          new VolumeMetadata(
              in.text(),
              in.text(),
              in.flag(),
              in.flag(),
              in.number(),
              ProtocolRecordCodec.readOptions(in),
              in.optionalText(),
              in.instant(),
              in.sortedTexts());
      var row = new ClusterVolumeRow(volume, readLineage());
      row.sharedBytes = in.number();
      row.uniqueBytes = in.number();
      row.mappedBytes = in.number();
      row.resumableEpoch = in.number();
      if (format > FORMAT_WITHOUT_HOLDERS) {
        row.storedHolders = ProtocolRecordCodec.readHolders(in);
      }
      row.slots = in.list(() -> readExtentRef(volume)).toArray(ExtentRow.NONE);
      row.cow = BitSet.valueOf(readNumbers());
      for (int left = in.count(); left > 0; left--) {
        row.pendingChildren.put(in.integer(), readExtentRef(volume));
      }
      for (long pid : readNumbers()) {
        tables.extents.require(pid).writer = row;
      }
      tables.add(row);
    }

    private ExtentRow readExtentRef(VolumeMetadata volume) {
      var extent = tables.extents.require(in.number());
      extent.adjustRefCount(volume, 1);
      return extent;
    }

    private void readGateway() {
      var gateway = in.json(ClusterStatus.GatewayInfo.class);
      tables.gateways.put(gateway.node(), gateway);
    }

    private void readLease() {
      var lease = new VolumeLease(in.text(), in.number());
      tables.leases.put(
          lease.volume(), new LeaseHolder(lease, in.text(), in.text(), in.number(), in.number()));
    }

    private void readToken() {
      tables.tokens.put(
          in.text(),
          new ClusterMetadataTables.JoinTokenRow(
              in.constant(PeerIdentity.Role.values()), in.instant(), in.optionalText()));
    }

    private void readPeer() {
      tables.enrolled.put(
          new PeerIdentity(in.constant(PeerIdentity.Role.values()), in.text()), in.integer());
    }

    private VolumeLineage readLineage() {
      return lineages.computeIfAbsent(
          in.number(),
          id -> {
            int replicas = in.integer();
            return replicas == 0
                ? VolumeLineage.ofStripe(id, in.integer(), in.integer())
                : new VolumeLineage(id, replicas, in.optionalText());
          });
    }

    private long[] readNumbers() {
      int count = in.count();
      var values = count == 0 ? ExtentRow.NO_REPLICAS : new long[count];
      for (int at = 0; at < count; at++) {
        values[at] = in.number();
      }
      return values;
    }
  }
}
