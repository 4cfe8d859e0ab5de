package io.lumeo.cluster.metadata.codec;

import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.metadata.Holder;
import io.lumeo.cluster.metadata.Provisioning;
import io.lumeo.cluster.metadata.SpaceProfile;
import io.lumeo.cluster.metadata.Volume;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.Lineage;
import io.lumeo.cluster.metadata.tables.NodeRow;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.metadata.tables.VolumeRow;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.Lease;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.Peer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/// The codec for snapshots of the masters' state. A header is followed by datanodes, extents,
/// volumes, leases, tokens, enrolled peers, recent changes and stale lineages, each as a count
/// followed by rows. It uses [Frames], and never splits a row across frames. Indexes and reference
/// counts are recomputed on load.
public final class StateImage {
  private static final String MAGIC = "lumeofs-state";
  private static final int FORMAT = 2;

  private StateImage() {}

  /// Writes a snapshot.
  ///
  /// @throws IOException if the stream cannot be written
  public static void write(Tables tables, OutputStream stream) throws IOException {
    new Saving(tables, stream).run();
    FileImage.write(tables.files, stream);
  }

  /// Reads a snapshot.
  ///
  /// @throws ClusterException `DAMAGED` if it is corrupt, `INVALID` if it has a different format or
  ///     geometry
  /// @throws IOException if the stream cannot be read
  public static Tables read(Geometry geometry, InputStream stream) throws IOException {
    try {
      return new Loading(new Tables(geometry), stream).run();
    } catch (IllegalArgumentException e) {
      throw Frames.damaged(String.valueOf(e.getMessage()));
    }
  }

  private static final class Saving {
    private final Tables tables;
    private final OutputStream stream;
    private final Frames frames = new Frames();
    private final Encoder out = new Encoder();
    private final Set<Lineage> lineages = new HashSet<>();
    private long previousPid;

    Saving(Tables tables, OutputStream stream) {
      this.tables = tables;
      this.stream = stream;
    }

    void run() throws IOException {
      out.text(MAGIC).number(FORMAT);
      out.number(tables.geometry.blockBytes()).number(tables.geometry.extentBlocks());
      out.number(tables.decision).number(tables.lastPid).constant(tables.profile);
      out.flag(tables.repair.rebalancing()).number(tables.repair.bytesPerSecond());
      out.number(tables.volumeChanges).number(tables.scanCursor).flag(tables.scanUnfinished);
      rows(tables.nodes.values(), this::node);
      rows(tables.extents.all(), this::extent);
      rows(tables.volumes.values(), this::volume);
      rows(tables.leases.values(), this::lease);
      rows(tables.tokens.entrySet(), each -> token(each.getKey(), each.getValue()));
      rows(tables.enrolled.entrySet(), each -> enrolled(each.getKey(), each.getValue()));
      rows(
          tables.recentChanges.entrySet(), each -> out.text(each.getKey()).number(each.getValue()));
      rows(tables.staleLineages, this::lineage);
      BackupCodec.write(out, tables);
      frames.write(stream, out.take());
    }

    private <T> void rows(Collection<T> rows, Consumer<T> write) throws IOException {
      frames.writeRows(stream, out, rows, write);
    }

    private void node(NodeRow node) {
      ProtocolCodec.write(out.number(node.index), node.status());
      out.flag(node.up).constant(node.mode).flag(node.throttled);
    }

    private void extent(ExtentRow extent) {
      out.number(extent.pid - previousPid).number(extent.origin);
      previousPid = extent.pid;
      lineage(extent.lineage);
      out.constant(extent.provisioning).constant(extent.phase).flag(extent.debt);
      out.number(extent.generation).number(extent.pending);
      out.number(extent.version).number(extent.provisioned);
      out.number(extent.parent == null ? 0 : extent.parent.pid);
      numbers(extent.places);
    }

    private void volume(VolumeRow row) {
      var volume = row.volume;
      out.text(volume.uuid()).text(volume.name()).flag(volume.snapshot()).flag(volume.trashed());
      ProtocolCodec.write(out.number(volume.sizeBytes()), volume.options());
      out.optionalText(volume.origin()).instant(volume.createdAt()).texts(volume.tags());
      lineage(row.lineage);
      out.number(row.sharedBytes).number(row.uniqueBytes).number(row.mappedBytes);
      out.number(row.resumableEpoch);
      out.list(Arrays.asList(row.slots), extent -> out.number(extent.pid));
      numbers(row.cow.toLongArray());
      out.list(
          row.unborn.entrySet(), each -> out.number(each.getKey()).number(each.getValue().pid));
      numbers(row.active.page(0, row.active.size()));
    }

    private void lease(Holder holder) {
      out.text(holder.lease().volume()).number(holder.lease().epoch());
      out.text(holder.gateway()).text(holder.address());
      out.number(holder.incarnation()).number(holder.attachment());
    }

    private void token(String secretHash, Tables.Token token) {
      out.text(secretHash).constant(token.role()).instant(token.expires());
      out.optionalText(token.spentBy());
    }

    private void enrolled(Peer peer, int revocations) {
      out.constant(peer.role()).text(peer.id()).number(revocations);
    }

    /// Writes the id, and on first occurrence the other fields. A replica count of 0 marks a
    /// stripe.
    private void lineage(Lineage lineage) {
      out.number(lineage.id);
      if (lineages.add(lineage)) {
        var stripe = lineage.stripe;
        if (stripe == null) {
          out.number(lineage.replicas).optionalText(lineage.preferLocal);
        } else {
          out.number(0).number(stripe.data).number(stripe.blocks);
        }
      }
    }

    private void numbers(long[] values) {
      out.number(values.length);
      for (long value : values) {
        out.number(value);
      }
    }
  }

  private static final class Loading {
    private static final Provisioning[] PROVISIONINGS = Provisioning.values();
    private static final Extent.Phase[] PHASES = Extent.Phase.values();

    private final Tables tables;
    private final InputStream stream;
    private final Frames frames = new Frames();
    private final Decoder in = new Decoder(new byte[0]);
    private final Map<Long, Lineage> lineages = new HashMap<>();
    private long previousPid;

    Loading(Tables tables, InputStream stream) {
      this.tables = tables;
      this.stream = stream;
    }

    Tables run() throws IOException {
      in.resume(frames.read(stream));
      head();
      rows(this::node);
      rows(this::extent);
      rows(this::volume);
      rows(this::lease);
      rows(this::token);
      rows(this::enrolled);
      rows(() -> tables.recentChanges.put(in.text(), in.number()));
      rows(() -> tables.staleLineages.add(lineage()));
      BackupCodec.read(in, tables);
      tables.extents.all().forEach(extent -> tables.ledger.count(extent, 1));
      FileImage.read(tables.files, stream);
      tables.ledger.stripes.settle();
      return tables;
    }

    private void head() throws ClusterException {
      Decoder.require(in.text().equals(MAGIC), "bad magic number");
      int format = in.integer();
      if (format != FORMAT) {
        throw new ClusterException(
            Code.INVALID,
            ("the master's metadata snapshot has format %d, but this release supports"
                + " format %d; upgrade Lumeo")
                .formatted(format, FORMAT));
      }
      var geometry = new Geometry(in.integer(), in.integer());
      if (!geometry.equals(tables.geometry)) {
        throw new ClusterException(
            Code.INVALID,
            "the master's metadata snapshot belongs to another cluster: found %s, expected %s"
                .formatted(geometry, tables.geometry));
      }
      tables.decision = in.number();
      tables.lastPid = in.number();
      tables.profile = in.constant(SpaceProfile.values());
      tables.repair = new Command.SetRepair(in.flag(), in.number());
      tables.volumeChanges = in.number();
      tables.scanCursor = in.number();
      tables.scanUnfinished = in.flag();
    }

    private void rows(Runnable read) throws IOException {
      for (int left = in.integer(); left > 0; left--) {
        if (in.isAtEnd()) {
          in.resume(frames.read(stream));
        }
        read.run();
      }
    }

    private void node() {
      var node = new NodeRow(in.integer(), tables.geometry, ProtocolCodec.status(in));
      node.up = in.flag();
      node.mode = in.constant(NodeMode.values());
      node.throttled = in.flag();
      tables.add(node);
    }

    private void extent() {
      previousPid += in.number();
      var extent = new ExtentRow(previousPid, in.number(), lineage(), in.constant(PROVISIONINGS));
      extent.phase = in.constant(PHASES);
      extent.debt = in.flag();
      extent.generation = in.number();
      extent.pending = in.number();
      extent.version = in.number();
      extent.provisioned = in.number();
      long parent = in.number();
      if (parent != 0) {
        tables.extents.at(parent).adopt(extent);
      }
      extent.places = numbers();
      tables.extents.add(extent);
    }

    private void volume() {
      var volume =
          new Volume(
              in.text(),
              in.text(),
              in.flag(),
              in.flag(),
              in.number(),
              ProtocolCodec.options(in),
              in.optionalText(),
              in.instant(),
              in.sortedTexts());
      var row = new VolumeRow(volume, lineage());
      row.sharedBytes = in.number();
      row.uniqueBytes = in.number();
      row.mappedBytes = in.number();
      row.resumableEpoch = in.number();
      row.slots = in.list(() -> referredTo(volume)).toArray(ExtentRow.NONE);
      row.cow = BitSet.valueOf(numbers());
      for (int left = in.count(); left > 0; left--) {
        row.unborn.put(in.integer(), referredTo(volume));
      }
      for (long pid : numbers()) {
        tables.extents.at(pid).writer = row;
      }
      tables.add(row);
    }

    private ExtentRow referredTo(Volume volume) {
      var extent = tables.extents.at(in.number());
      extent.refer(volume.claim(), 1);
      return extent;
    }

    private void lease() {
      var lease = new Lease(in.text(), in.number());
      tables.leases.put(
          lease.volume(), new Holder(lease, in.text(), in.text(), in.number(), in.number()));
    }

    private void token() {
      tables.tokens.put(
          in.text(),
          new Tables.Token(in.constant(Peer.Role.values()), in.instant(), in.optionalText()));
    }

    private void enrolled() {
      tables.enrolled.put(new Peer(in.constant(Peer.Role.values()), in.text()), in.integer());
    }

    private Lineage lineage() {
      return lineages.computeIfAbsent(
          in.number(),
          id -> {
            int replicas = in.integer();
            return replicas == 0
                ? Lineage.ofStripe(id, in.integer(), in.integer())
                : new Lineage(id, replicas, in.optionalText());
          });
    }

    private long[] numbers() {
      int count = in.count();
      var values = count == 0 ? ExtentRow.NOWHERE : new long[count];
      for (int at = 0; at < count; at++) {
        values[at] = in.number();
      }
      return values;
    }
  }
}
