package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.Lease;
import io.lumeo.cluster.protocol.MasterRequest;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A volume or snapshot attached to a gateway, with asynchronous I/O. It behaves like a disk with a
/// volatile cache; [ReplicatedVolume] is the blocking form.
///
/// Offsets and lengths are in bytes. Results complete on the gateway's loop and fail with a
/// [ClusterException]: `NO_SPACE`, `DAMAGED`, `INVALID` outside the volume, `REFUSED` for a change
/// to a snapshot, and `LEASE_LOST` if the lease expired and another attachment or a rollback
/// intervened. While replicas or masters are unavailable, changes wait indefinitely and reads for
/// two minutes.
///
/// Thread-safe.
public final class AttachedVolume {
  /// The maximum payload of a message: 1 MiB with 256 KiB blocks.
  private static final int MESSAGE_BLOCKS = 4;

  private final Surroundings around;
  private final HeldLease lease;
  private final VolumeTable table;
  private final SortedMap<Integer, ExtentWriter> writers = new TreeMap<>();
  private final VolumeReader reader;
  private final WriteAdmission admission;
  private final boolean readOnly;
  private volatile long sizeBytes;
  private volatile String name;
  private boolean pinned;
  private int users;
  private boolean leaving;

  AttachedVolume(
      Surroundings around,
      WriteAdmission.Memory memory,
      MasterRequest.Attachment granted,
      Function<Lease, MasterRequest.Acquire> resumption) {
    this.around = around;
    this.lease = new HeldLease(around, granted, resumption);
    this.table = new VolumeTable(around, lease);
    this.reader = new VolumeReader(around, lease, table, writers);
    this.admission = new WriteAdmission(around, memory, new Admitted());
    this.readOnly = granted.readOnly();
    this.name = granted.name();
    this.pinned = granted.pinned();
    lease.setWitness(this::witness);
    around.loop().when(lease.ended(), this::abort, this::abort);
  }

  /// The volume's uuid, and the epoch with which this attachment began.
  public Lease lease() {
    return lease.first();
  }

  public String name() {
    return name;
  }

  /// The volume size. Reflects a resize within about one heartbeat.
  public long sizeBytes() {
    return sizeBytes;
  }

  public boolean isReadOnly() {
    return readOnly;
  }

  /// Whether it has been detached or has lost its lease, and so fails all requests.
  public boolean hasEnded() {
    return lease.hasEnded();
  }

  /// Reads a range into a heap segment, which the caller must not modify.
  public CompletableFuture<MemorySegment> read(long offset, int lengthBytes) {
    return within(offset, lengthBytes, () -> reader.read(offset, lengthBytes, MESSAGE_BLOCKS));
  }

  /// Completes when every current replica has the bytes.
  ///
  /// @param data on the heap; it is kept, and must never change
  /// @param through whether it completes only when the bytes are durable
  public CompletableFuture<Done> write(long offset, MemorySegment data, boolean through) {
    return change(
        offset,
        data.byteSize(),
        MESSAGE_BLOCKS,
        piece ->
            new Change.Bytes(data.asSlice(piece.skippedBytes(), piece.lengthBytes()), through));
  }

  /// Zeroes a range.
  ///
  /// @param punch whether to deallocate the blocks that lie entirely within the range
  public CompletableFuture<Done> zero(long offset, long lengthBytes, boolean punch) {
    int mostBlocks = punch ? around.geometry().extentBlocks() : 4 * MESSAGE_BLOCKS;
    return change(offset, lengthBytes, mostBlocks, _ -> new Change.Zeroes(punch));
  }

  /// Zeroes and deallocates the blocks entirely within a range, and leaves the rest unchanged. A
  /// datanode-level trim would not do, because its result depends on local block sharing.
  public CompletableFuture<Done> trim(long offset, long lengthBytes) {
    long block = around.geometry().blockBytes();
    long begin = Math.ceilDiv(offset, block) * block;
    long end = (offset + lengthBytes) / block * block;
    return end > begin ? zero(begin, end - begin, true) : zero(offset, 0, true);
  }

  /// Makes the completed changes of all clients durable.
  public CompletableFuture<Done> flush() {
    return within(0, 0, this::flushAll);
  }

  /// Like [#flush], but skips extents whose replicas are all on datanodes with `wal_sync_mode:
  /// async`. The gateway retains their changes until its background flush, within four heartbeats,
  /// so they are lost only if it fails together with those datanodes.
  public CompletableFuture<Done> flushUnlessAsync() {
    return within(
        0,
        0,
        () ->
            around.all(
                List.copyOf(writers.values()).stream()
                    .filter(writer -> !around.datanodes().areAllAsync(writer.slot()))
                    .map(ExtentWriter::flush)
                    .toList()));
  }

  /// A [#write] that is as durable as [#flushUnlessAsync] makes it.
  public CompletableFuture<Done> writeThroughUnlessAsync(long offset, MemorySegment data) {
    return change(
        offset,
        data.byteSize(),
        MESSAGE_BLOCKS,
        piece ->
            new Change.Bytes(
                data.asSlice(piece.skippedBytes(), piece.lengthBytes()),
                !around.datanodes().areAllAsync(table.slot(piece.slot()))));
  }

  /// The blocks that hold data, of the extent in this slot.
  public CompletableFuture<BitSet> mappedBlocks(int slot) {
    return within(slot * around.geometry().extentBytes(), 1, () -> reader.mapped(slot));
  }

  /// The blocks of a slot that may differ from those of `base`. Both are snapshots, attached by the
  /// same gateway.
  public CompletableFuture<BitSet> changedBlocks(int slot, AttachedVolume base) {
    long offset = slot * around.geometry().extentBytes();
    return within(
        offset,
        1,
        () -> {
          if (!readOnly || !base.readOnly) {
            return ClusterException.failure(
                Code.INVALID,
                "cannot compare %s and %s: both must be snapshots; take a snapshot first"
                    .formatted(name, base.name));
          }
          return offset < base.sizeBytes
              ? reader.difference(slot, base.reader)
              : reader.mapped(slot);
        });
  }

  /// Ends one attachment. The last one flushes the volume and releases its lease.
  public CompletableFuture<Done> detach() {
    return around.onLoop(() -> --users == 0 ? leave() : Surroundings.done());
  }

  /// Ends all attachments and releases the lease without flushing, so unflushed changes may be
  /// lost. Unlike [#detach], does not wait for unresponsive datanodes.
  public CompletableFuture<Done> abandon() {
    return around.onLoop(this::giveBack);
  }

  Geometry geometry() {
    return around.geometry();
  }

  HeldLease held() {
    return lease;
  }

  void use() {
    users++;
  }

  boolean isLeaving() {
    return leaving || hasEnded();
  }

  /// Applies volume metadata from the masters. A new size takes effect once the new slots are
  /// loaded.
  CompletableFuture<Done> update(MasterRequest.Attachment news) {
    name = news.name();
    pinned = news.pinned();
    return around.then(
        table.load(news.sizeBytes()),
        _ -> {
          sizeBytes = Math.max(sizeBytes, news.sizeBytes());
          return Surroundings.done();
        });
  }

  CompletableFuture<Done> drain(List<Long> pids) {
    var wanted = new HashSet<>(pids);
    return around.all(
        List.copyOf(writers.values()).stream()
            .filter(writer -> wanted.isEmpty() || wanted.contains(writer.slot().pid()))
            .map(ExtentWriter::drain)
            .toList());
  }

  /// Flushes, closes the extents and releases the lease.
  CompletableFuture<Done> leave() {
    leaving = true;
    return around.then(drain(List.of()), _ -> giveBack());
  }

  private CompletableFuture<Done> giveBack() {
    lease.giveUp(
        new ClusterException(
            Code.LEASE_LOST, "volume %s is detached; reconnect".formatted(name)));
    return lease.released();
  }

  /// Closes idle extents, except the last, which is the lease witness. Closes none while the
  /// masters are unavailable, because it could not be reopened.
  void beat() {
    writers.values().removeIf(ExtentWriter::isClosed);
    var all = List.copyOf(writers.values());
    all.forEach(ExtentWriter::beat);
    long open = all.stream().filter(ExtentWriter::staysOpen).count();
    for (var writer : all) {
      if (open > 1 && writer.staysOpen() && writer.isIdle() && lease.isValid()) {
        var _ = writer.drain();
        open--;
      }
    }
    lease.askWitness();
  }

  private <T> CompletableFuture<T> within(
      long offset, long lengthBytes, Supplier<CompletableFuture<T>> work) {
    return around.onLoop(() -> {
      if (hasEnded()) {
        return CompletableFuture.failedFuture(lease.ended().resultNow());
      }
      if (offset < 0 || lengthBytes < 0 || offset > sizeBytes - lengthBytes) {
        return ClusterException.failure(
            Code.INVALID,
            "range %d+%d is outside volume %s of %d bytes"
                .formatted(offset, lengthBytes, name, sizeBytes));
      }
      return work.get();
    });
  }

  private CompletableFuture<Done> change(
      long offset, long lengthBytes, int mostBlocks, Function<Piece, Change.Content> content) {
    return within(
        offset,
        lengthBytes,
        () -> {
          if (readOnly) {
            return ClusterException.failure(
                Code.REFUSED, "%s is a read-only snapshot; clone it to write".formatted(name));
          }
          var parts = new ArrayList<CompletableFuture<Done>>(1);
          for (var piece : Piece.cut(around.geometry(), offset, lengthBytes, mostBlocks)) {
            parts.add(submit(new Change(piece, content.apply(piece))));
          }
          return parts.size() == 1 ? parts.getFirst() : around.all(parts);
        });
  }

  private CompletableFuture<Done> submit(Change change) {
    int index = change.piece.slot();
    if (change.punches() && table.slot(index).generation() == 0) {
      return lease.confirm(); // it is a hole already, unless a successor has written it
    }
    admission.add(change);
    return change.answered;
  }

  private CompletableFuture<Done> flushAll() {
    return around.all(writers.values().stream().map(ExtentWriter::flush).toList());
  }

  private ExtentWriter writer(int index) {
    return writers.computeIfAbsent(index, _ -> new ExtentWriter(around, lease, table, index));
  }

  /// Picks a random session, so that one with an unavailable replica is not always chosen.
  private @Nullable WriteSession witness() {
    var sessions =
        writers.values().stream().map(ExtentWriter::liveSession).filter(Objects::nonNull).toList();
    return sessions.isEmpty()
        ? null
        : sessions.get(around.loop().random().nextInt(sessions.size()));
  }

  private void abort(ClusterException why) {
    admission.abort(why);
    List.copyOf(writers.values()).forEach(writer -> writer.abort(why));
  }

  private final class Admitted implements WriteAdmission.Volume {
    @Override
    public boolean isThrottled(Change change) {
      return !pinned
          && !change.punches()
          && around.datanodes().throttles(table.slot(change.piece.slot()));
    }

    @Override
    public void submit(Change change) {
      writer(change.piece.slot()).submit(change);
    }

    @Override
    public void flush() {
      var _ = flushAll(); // a failure reaches the clients with their next request
    }
  }
}
