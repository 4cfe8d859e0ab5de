package io.lumeo.cluster.gateway;

import io.lumeo.block.IoLimits;
import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.cluster.protocol.VolumeLease;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A volume or snapshot attached to a gateway, with asynchronous I/O. It behaves like a disk with a
/// volatile cache; [ReplicatedVolume] is the blocking form.
///
/// Offsets and lengths are in bytes. Results complete on the gateway's loop and fail with a
/// [ClusterException]: `NO_SPACE`, `DAMAGED`, `INVALID` outside the volume, `REFUSED` for a change
/// to a snapshot, and `LEASE_LOST` after a handover, or if the lease expired and another attachment
/// or a rollback intervened. While replicas or masters are unavailable, changes wait indefinitely
/// and reads for two minutes.
///
/// Thread-safe.
public final class AttachedVolume {
  private static final System.Logger LOG = System.getLogger(AttachedVolume.class.getName());

  private final GatewayContext context;

  /// One message for each client that is mounted, and thus no source of a migration.
  private final AtomicInteger leaseKeepers = new AtomicInteger();

  private final GatewayLease lease;
  private final VolumeExtentMapCache table;
  private final SortedMap<Integer, ExtentWriter> writers = new TreeMap<>();
  private final VolumeReader reader;
  private final WriteAdmissionController admission;
  private final boolean readOnly;
  private final @Nullable Long branch;
  private volatile long sizeBytes;
  private volatile String name;
  private volatile IoLimits ioLimits = IoLimits.NONE;
  private int users;
  private boolean detaching;
  private long changes;

  /// Whether a client has made a change since a client last asked for a flush.
  private boolean unflushed;

  /// The failure of all new requests once a handover has begun.
  private @Nullable ClusterException handedOver;

  AttachedVolume(
      GatewayContext context,
      WriteAdmissionController.MemoryUsage memory,
      MasterRequest.VolumeAttachment granted,
      Function<VolumeLease, MasterRequest.AcquireLease> resumption) {
    this.context = context;
    this.lease = new GatewayLease(context, granted, resumption);
    this.table = new VolumeExtentMapCache(context, lease);
    this.reader = new VolumeReader(context, lease, table, writers);
    this.admission = new WriteAdmissionController(context, memory, new AdmissionTarget());
    this.readOnly = granted.readOnly();
    this.branch = granted.branch();
    this.name = granted.name();
    lease.setWitness(this::witness);
    context.loop().onComplete(lease.ended(), this::abort, this::abort);
  }

  /// The limits as of the last lease renewal.
  IoLimits ioLimits() {
    return ioLimits;
  }

  /// The volume's uuid, and the epoch with which this attachment began.
  public VolumeLease lease() {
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

  /// The datanodes that a slot was last known to be on; none before its first write. Call this on
  /// the gateway's loop.
  public List<String> datanodes(int slot) {
    return table.slot(slot).current().stream().map(ReplicaLocation::node).toList();
  }

  /// Reads a range into a heap segment, which the caller must not modify.
  public CompletableFuture<MemorySegment> read(long offset, int lengthBytes) {
    return readParts(offset, lengthBytes).thenApply(ReadResult::moveToHeap);
  }

  CompletableFuture<ReadResult> readParts(long offset, int lengthBytes) {
    return runInRange(offset, lengthBytes, () -> reader.read(offset, lengthBytes));
  }

  /// Writes a range. Completes when every current replica has the bytes.
  ///
  /// @param data is retained as long as necessary. The caller may release it if the write succeeds
  /// @param through whether it completes only when the bytes are durable
  public CompletableFuture<Ack> write(long offset, Payload data, boolean through) {
    return change(
        offset,
        data.byteSize(),
        () -> writeBlocks(offset, data.byteSize()),
        piece ->
            new PendingWrite.Bytes(data.slice(piece.skippedBytes(), piece.lengthBytes()), through));
  }

  /// Writes memory that never changes again.
  public CompletableFuture<Ack> write(long offset, MemorySegment data, boolean through) {
    return write(offset, Payload.of(data), through);
  }

  /// Zeroes a range.
  ///
  /// @param punch whether to deallocate the blocks that lie entirely within the range
  public CompletableFuture<Ack> zero(long offset, long lengthBytes, boolean punch) {
    IntSupplier maxBlocks =
        () -> punch ? context.geometry().extentBlocks() : 4 * writeBlocks(offset, lengthBytes);
    return change(offset, lengthBytes, maxBlocks, _ -> new PendingWrite.Zeroes(punch));
  }

  /// Zeroes and deallocates the blocks entirely within a range, and leaves the rest unchanged. A
  /// datanode-level trim would not do, because its result depends on local block sharing.
  public CompletableFuture<Ack> trim(long offset, long lengthBytes) {
    long block = context.geometry().blockBytes();
    long begin = Math.ceilDiv(offset, block) * block;
    long end = (offset + lengthBytes) / block * block;
    return end > begin ? zero(begin, end - begin, true) : zero(offset, 0, true);
  }

  /// Makes the completed changes of all clients durable.
  public CompletableFuture<Ack> flush() {
    return clientFlush(this::flushAll);
  }

  /// Like [#flush], but skips extents whose replicas are all on datanodes with `wal_sync_mode:
  /// async`. The gateway retains their changes until its background flush, within four heartbeats,
  /// so they are lost only if it fails together with those datanodes.
  public CompletableFuture<Ack> flushUnlessAsync() {
    return clientFlush(() ->
        ClusterFutures.all(
            List.copyOf(writers.values()).stream()
                .filter(writer -> !context.datanodes().areAllAsync(writer.slot()))
                .map(ExtentWriter::flush)
                .toList()));
  }

  /// A [#write] that is as durable as [#flushUnlessAsync] makes it.
  public CompletableFuture<Ack> writeThroughUnlessAsync(long offset, Payload data) {
    return change(
        offset,
        data.byteSize(),
        () -> writeBlocks(offset, data.byteSize()),
        piece ->
            new PendingWrite.Bytes(
                data.slice(piece.skippedBytes(), piece.lengthBytes()),
                !context.datanodes().areAllAsync(table.slot(piece.slot()))));
  }

  /// The blocks that hold data, of the extent in this slot.
  public CompletableFuture<BitSet> mappedBlocks(int slot) {
    return runInRange(slot * context.geometry().extentBytes(), 1, () -> reader.mapped(slot));
  }

  /// The blocks of a slot that may differ from those of `base`. Both are snapshots, attached by the
  /// same gateway.
  public CompletableFuture<BitSet> changedBlocks(int slot, AttachedVolume base) {
    long offset = slot * context.geometry().extentBytes();
    return runInRange(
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
  public CompletableFuture<Ack> detach() {
    return context.onLoop(() -> --users == 0 ? drainAndRelease() : ClusterFutures.done());
  }

  /// Ends all attachments and releases the lease without flushing, so unflushed changes may be
  /// lost. Unlike [#detach], does not wait for unresponsive datanodes.
  public CompletableFuture<Ack> abandon() {
    return context.onLoop(this::releaseLease);
  }

  @Nullable Long branch() {
    return branch;
  }

  /// Whether a client has submitted a change.
  boolean isChanged() {
    return changes > 0;
  }

  GatewayLease heldLease() {
    return lease;
  }

  void retain() {
    users++;
  }

  boolean isDetaching() {
    return detaching || hasEnded();
  }

  /// Applies volume metadata from the masters. A new size takes effect once the new slots are
  /// loaded.
  CompletableFuture<Ack> update(MasterRequest.VolumeAttachment attachment) {
    name = attachment.name();
    ioLimits = Objects.requireNonNullElse(attachment.ioLimits(), IoLimits.NONE);
    return context.then(
        table.load(attachment.sizeBytes()),
        _ -> {
          sizeBytes = Math.max(sizeBytes, attachment.sizeBytes());
          return ClusterFutures.done();
        });
  }

  CompletableFuture<Ack> drain(List<Long> pids) {
    var wanted = new HashSet<>(pids);
    return ClusterFutures.all(
        List.copyOf(writers.values()).stream()
            .filter(writer -> wanted.isEmpty() || wanted.contains(writer.slot().pid()))
            .map(ExtentWriter::drain)
            .toList());
  }

  /// Flushes, closes the extents and releases the lease.
  CompletableFuture<Ack> drainAndRelease() {
    detaching = true;
    return context.then(drain(List.of()), _ -> releaseLease());
  }

  /// Serves a standby gateway, whose flushes do not reach this one. The data is therefore flushed
  /// first.
  CompletableFuture<MemorySegment> readDurably(long offset, int lengthBytes) {
    return context.then(
        read(offset, lengthBytes),
        bytes ->
            lengthBytes == 0
                ? CompletableFuture.completedFuture(bytes)
                : runInRange(0, 0, this::flushAll).thenApply(_ -> bytes));
  }

  /// Releases the lease if no client [keeps][#keepLease] it, and all changes are flushed. Fails
  /// with `REFUSED` if a client writes during the next heartbeat.
  CompletableFuture<Ack> handOver() {
    if (isDetaching()) {
      return lease.released();
    }
    long before = changes;
    var result = new CompletableFuture<Ack>();
    context
        .loop()
        .schedule(
            context.timings().heartbeat(), () -> context.forward(handOverIfIdle(before), result));
    return result;
  }

  private CompletableFuture<Ack> handOverIfIdle(long changesBefore) {
    if (isDetaching()) {
      return lease.released();
    }

    if (changes != changesBefore || unflushed || leaseKeepers.get() > 0) {
      return ClusterException.failure(
          changes != changesBefore ? Code.REFUSED : Code.BUSY,
          "volume %s is being written through another gateway; stop that client first"
              .formatted(name));
    }
    return releaseForSuccessor();
  }

  /// Whether it has one attachment, which does not [keep the lease][#keepLease].
  boolean canYield() {
    return users == 1 && leaseKeepers.get() == 0 && !isDetaching();
  }

  /// Hands the lease over at once. The clients that have made changes must be gone.
  CompletableFuture<Ack> yieldLease() {
    changes = 0; // lets the remaining clients stand by
    return releaseForSuccessor();
  }

  private CompletableFuture<Ack> releaseForSuccessor() {
    handedOver =
        new ClusterException(
            Code.LEASE_LOST,
            "volume %s was handed over to a client of another gateway; reconnect".formatted(name));
    LOG.log(Level.INFO, "handing volume {0} over to another gateway", name);
    return drainAndRelease();
  }

  /// Refuses every handover until the result is run. It counts as a change, so its client never
  /// stands by again.
  CompletableFuture<Runnable> keepLease() {
    return runInRange(
        0,
        0,
        () -> {
          changes++;
          leaseKeepers.incrementAndGet();
          return CompletableFuture.completedFuture(leaseKeepers::decrementAndGet);
        });
  }

  private CompletableFuture<Ack> releaseLease() {
    lease.release(
        new ClusterException(Code.LEASE_LOST, "volume %s is detached; reconnect".formatted(name)));
    return lease.released();
  }

  /// Closes idle extents, except the last, which is the lease witness. Closes none while the
  /// masters are unavailable, because it could not be reopened.
  void onHeartbeat() {
    writers.values().removeIf(ExtentWriter::isClosed);
    var all = List.copyOf(writers.values());
    all.forEach(ExtentWriter::onHeartbeat);
    long open = all.stream().filter(ExtentWriter::staysOpen).count();
    for (var writer : all) {
      if (open > 1 && writer.staysOpen() && writer.isIdle() && lease.isValid()) {
        var _ = writer.drain();
        open--;
      }
    }
    lease.checkWitness();
  }

  private <T> CompletableFuture<T> runInRange(
      long offset, long lengthBytes, Supplier<CompletableFuture<T>> work) {
    return context.onLoop(() -> {
      if (handedOver != null) {
        return CompletableFuture.failedFuture(handedOver);
      }
      if (hasEnded()) {
        return CompletableFuture.failedFuture(lease.ended().resultNow());
      }
      if (offset < 0 || lengthBytes < 0 || offset > sizeBytes - lengthBytes) {
        return ClusterException.failure(
            Code.INVALID,
            "the range at offset %d with length %d is outside volume %s of %d bytes"
                .formatted(offset, lengthBytes, name, sizeBytes));
      }
      return work.get();
    });
  }

  private CompletableFuture<Ack> change(
      long offset,
      long lengthBytes,
      IntSupplier maxBlocks,
      Function<ExtentRange, PendingWrite.Content> content) {
    return runInRange(
        offset,
        lengthBytes,
        () -> {
          if (readOnly) {
            return ClusterException.failure(
                Code.REFUSED, "%s is a read-only snapshot; clone it to write".formatted(name));
          }
          changes++;
          unflushed = true;
          var parts = new ArrayList<CompletableFuture<Ack>>(1);
          for (var piece :
              ExtentRange.split(context.geometry(), offset, lengthBytes, maxBlocks.getAsInt())) {
            parts.add(
                submit(new PendingWrite(piece, content.apply(piece), context.loop().nanos())));
          }
          return parts.size() == 1 ? parts.getFirst() : ClusterFutures.all(parts);
        });
  }

  private int writeBlocks(long offset, long lengthBytes) {
    if (lengthBytes <= context.geometry().blockBytes()) {
      return 1;
    }
    var slot = table.slot((int) (offset / context.geometry().extentBytes()));
    return context.messageBlocks(context.datanodes().bulkWindowBytes(lease().volume(), slot));
  }

  private CompletableFuture<Ack> submit(PendingWrite change) {
    int index = change.piece.slot();
    if (change.punches() && table.slot(index).generation() == 0) {
      return lease.confirm(); // it is a hole already, unless a successor has written it
    }
    admission.add(change);
    return change.acknowledged;
  }

  private CompletableFuture<Ack> clientFlush(Supplier<CompletableFuture<Ack>> flush) {
    return runInRange(
        0,
        0,
        () -> {
          unflushed = false;
          return flush.get();
        });
  }

  private CompletableFuture<Ack> flushAll() {
    return ClusterFutures.all(writers.values().stream().map(ExtentWriter::flush).toList());
  }

  private ExtentWriter writer(int index) {
    return writers.computeIfAbsent(index, _ -> new ExtentWriter(context, lease, table, index));
  }

  /// Picks a random session, so that one with an unavailable replica is not always chosen.
  private @Nullable GatewayWriteSession witness() {
    var sessions =
        writers.values().stream().map(ExtentWriter::liveSession).filter(Objects::nonNull).toList();
    return sessions.isEmpty()
        ? null
        : sessions.get(context.loop().random().nextInt(sessions.size()));
  }

  private void abort(ClusterException cause) {
    admission.abort(cause);
    List.copyOf(writers.values()).forEach(writer -> writer.abort(cause));
  }

  private final class AdmissionTarget implements WriteAdmissionController.Target {
    @Override
    public void submit(PendingWrite change) {
      writer(change.piece.slot()).submit(change);
    }

    @Override
    public void flush() {
      var _ = flushAll(); // a failure reaches the clients with their next request
    }
  }
}
