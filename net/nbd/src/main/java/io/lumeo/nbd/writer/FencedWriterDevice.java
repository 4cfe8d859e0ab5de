package io.lumeo.nbd.writer;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.nbd.NbdAttachmentStore;
import io.lumeo.nbd.NbdExport;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// One connection's view of a volume. Its first change needs the permission of the
/// [NbdWriterArbiter], and no change passes after [#fence]. Thread-safe.
final class FencedWriterDevice implements BlockDevice {
  /// The connection behind a device.
  ///
  /// @param number larger for later connections
  /// @param peer describes the other end; equal for the connections of one client on one machine
  /// @param isRemote whether the client can outlive this machine, and leave a half-open connection
  /// @param disconnect closes the socket
  record Connection(long number, String peer, boolean isRemote, Runnable disconnect) {}

  private interface DeviceChange {
    void apply() throws IOException;
  }

  final NbdWriterIdentity identity;
  final Connection connection;
  final NbdAttachmentStore store;
  final String volume;

  private final BlockDevice device;
  private final NbdWriterArbiter arbiter;
  private final boolean synchronous;
  private final AtomicLong begun = new AtomicLong();
  private final AtomicLong ended = new AtomicLong();
  private final AtomicLong flushed = new AtomicLong();
  private volatile boolean admitted;
  private final PartitionScanDetector scan = new PartitionScanDetector();
  private volatile @Nullable String refusal;

  /// @param synchronous whether every change must be durable before it completes
  FencedWriterDevice(
      NbdExport export,
      NbdWriterIdentity identity,
      Connection connection,
      NbdWriterArbiter arbiter,
      boolean synchronous) {
    this.device = export.device();
    this.volume = export.name();
    this.store = Objects.requireNonNull(export.attachmentStore());
    this.identity = identity;
    this.connection = connection;
    this.arbiter = arbiter;
    this.synchronous = synchronous;
    this.admitted = identity instanceof NbdWriterIdentity.Shared;
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    if (synchronous) {
      writeThrough(offset, source);
    } else {
      change(() -> device.write(offset, source));
    }
  }

  @Override
  public void writeThrough(long offset, MemorySegment source) throws IOException {
    change(() -> device.writeThrough(offset, source));
  }

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    change(() -> device.discard(offset, lengthBytes));
    flushIfSynchronous();
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    change(() -> device.writeZeroes(offset, lengthBytes, mode));
    flushIfSynchronous();
  }

  @Override
  public void flush() throws IOException {
    long covered = ended.get();
    device.flush();
    flushed.accumulateAndGet(covered, Math::max);
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    device.read(offset, target);
    scan.onRead(offset, target);
  }

  @Override
  public boolean tryRead(long offset, MemorySegment target) throws IOException {
    boolean isRead = device.tryRead(offset, target);
    if (isRead) {
      scan.onRead(offset, target);
    }
    return isRead;
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    device.extents(offset, lengthBytes, visitor);
  }

  @Override
  public boolean zeroesByPunching(long offset, long lengthBytes) {
    return device.zeroesByPunching(offset, lengthBytes);
  }

  @Override
  public long sizeBytes() {
    return device.sizeBytes();
  }

  @Override
  public boolean isReadOnly() {
    return device.isReadOnly();
  }

  @Override
  public boolean isRemote() {
    return device.isRemote();
  }

  @Override
  public long preferredBlockBytes() {
    return device.preferredBlockBytes();
  }

  /// Ends the connection's claim. The device belongs to the export, and stays open.
  @Override
  public void close() {
    arbiter.leave(this);
  }

  NbdWriterArbiter arbiter() {
    return arbiter;
  }

  /// Refuses all later changes. That is permanent, because the client's cache is out of date once
  /// another has written.
  void fence(String reason) {
    refusal = reason;
  }

  boolean isFenced() {
    return refusal != null;
  }

  void requireNotFenced() throws StorageException {
    var reason = refusal;
    if (reason != null) {
      throw new StorageException.Denied(reason);
    }
  }

  /// Whether this may continue the earlier connection of a running guest, after a live migration or
  /// a network failure.
  boolean mayContinueGuest() {
    return identity instanceof NbdWriterIdentity.Guest && !scan.hasScanned();
  }

  long changeCount() {
    return begun.get();
  }

  boolean hasChangeInFlight() {
    return ended.get() != begun.get();
  }

  boolean isFlushed() {
    return flushed.get() == begun.get();
  }

  private void change(DeviceChange change) throws IOException {
    requireNotFenced();
    if (!admitted) {
      admit();
    }
    begun.incrementAndGet();
    try {
      requireNotFenced(); // after the count, so that a successor either waits for it or stops it
      change.apply();
    } finally {
      ended.incrementAndGet();
    }
  }

  private synchronized void admit() throws IOException {
    if (!admitted) {
      requireNotFenced();
      arbiter.admitFirstChange(this);
      admitted = true;
    }
  }

  private void flushIfSynchronous() throws IOException {
    if (synchronous) {
      flush();
    }
  }
}
