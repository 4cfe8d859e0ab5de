package io.lumeo.nbd.writer;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.KeylessVolumeGuard;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.block.aio.IoCompletion;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.block.aio.IoResult;
import io.lumeo.block.holder.HolderRequest.RequestState;
import io.lumeo.block.holder.VolumeHolder.Access;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportName;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// One connection's view of a volume. Each request is checked against the volume's holders, and the
/// first change needs the permission of its [VolumeArbiter]. Thread-safe.
public final class HolderConnection implements BlockDevice {
  private interface DeviceChange {
    void apply() throws IOException;
  }

  final NbdExport export;
  final NbdPeer peer;
  final boolean isGuest;
  final boolean isShared;

  private final BlockDevice device;
  private final KeylessVolumeGuard keyless;
  private final VolumeArbiter arbiter;
  private final boolean mayReconnect;
  private final long negotiatedSizeBytes;
  private final Runnable onClose;
  private final Object admission = new Object();
  private final AtomicLong begun = new AtomicLong();
  private final AtomicLong ended = new AtomicLong();

  /// Empty for a client without an entry.
  private volatile String holder;

  private volatile VolumeHolders lastOfExport = VolumeHolders.NONE;
  private volatile @Nullable String refusal;
  private volatile boolean mayOutliveMachine;
  private volatile boolean isAdmitted;
  private volatile boolean isDetached;
  private volatile boolean hasDisconnected;
  private long version; // guarded by this
  private @Nullable Runnable leaseRelease; // guarded by this

  HolderConnection(
      NbdExport export,
      NbdExportName name,
      boolean isGuest,
      NbdPeer peer,
      VolumeArbiter arbiter,
      Runnable onClose) {
    this.export = export;
    this.device = export.device();
    this.keyless = new KeylessVolumeGuard(device, export.name(), export::mayBeEncrypted);
    this.negotiatedSizeBytes = device.sizeBytes();
    this.peer = peer;
    this.isGuest = isGuest;
    this.isShared = name.shared();
    this.holder = name.holder();
    this.arbiter = arbiter;
    this.onClose = onClose;
    this.mayReconnect = peer.mayReconnect(name);
    this.mayOutliveMachine = peer.isRemote() || peer.program().mayServeAnotherMachine();
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    if (isSynchronous()) {
      writeThrough(offset, source);
    } else {
      keyless.checkWrite(offset, source);
      change(() -> device.write(offset, source));
    }
  }

  @Override
  public void writeThrough(long offset, MemorySegment source) throws IOException {
    keyless.checkWrite(offset, source);
    change(() -> device.writeThrough(offset, source));
  }

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    keyless.checkErase(offset);
    change(() -> device.discard(offset, lengthBytes));
    flushIfSynchronous();
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    keyless.checkErase(offset);
    change(() -> device.writeZeroes(offset, lengthBytes, mode));
    flushIfSynchronous();
  }

  @Override
  public void flush() throws IOException {
    attachedDevice().flush();
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    attachedDevice().read(offset, target);
  }

  @Override
  public boolean tryRead(long offset, MemorySegment target) throws IOException {
    return attachedDevice().tryRead(offset, target);
  }

  /// Declines a write that must be durable, or that needs the arbiter or a look at the volume.
  @Override
  public void submit(
      IoQueue.Direction direction,
      long offset,
      MemorySegment buffer,
      IoQueue queue,
      IoCompletion done) {
    if (isDetached()) {
      done.complete(IoResult.DECLINED);
    } else if (direction == IoQueue.Direction.READ) {
      device.submit(direction, offset, buffer, queue, done);
    } else if (!isAdmitted || isSynchronous() || !keyless.acceptsAll()) {
      done.complete(IoResult.DECLINED);
    } else {
      submitWrite(offset, buffer, queue, done);
    }
  }

  private void submitWrite(long offset, MemorySegment source, IoQueue queue, IoCompletion done) {
    try {
      beginChange();
    } catch (IOException e) {
      done.complete(IoResult.failed(e));
      return;
    }
    IoCompletion.passOn(
        it -> device.submit(IoQueue.Direction.WRITE, offset, source, queue, it),
        result -> {
          ended.incrementAndGet();
          done.complete(result);
        });
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    attachedDevice().extents(offset, lengthBytes, visitor);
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
  public boolean hasBlockingWrites() {
    return isSynchronous() || device.hasBlockingWrites();
  }

  @Override
  public long preferredBlockBytes() {
    return device.preferredBlockBytes();
  }

  /// Notes that the client has sent `NBD_CMD_DISC`, and so will not reconnect.
  public void onDisconnectRequest() {
    hasDisconnected = true;
  }

  /// Whether all its I/O fails from now on.
  @SuppressWarnings("ReferenceEquality") // a fast path
  public boolean isDetached() {
    var current = export.holders();
    if (current != lastOfExport) {
      observe(current);
      lastOfExport = current;
    }
    return isDetached;
  }

  /// Ends the connection, once its requests have completed. The export stays open. Must be called
  /// once.
  @Override
  public void close() {
    arbiter.leave(this, hasDisconnected); // first, so that the next server with the lease sees it
    fence("the connection is closed");
    onClose.run();
  }

  String holder() {
    return holder;
  }

  /// Whether its guest is asked to reconnect, and would learn a larger size.
  boolean shouldReconnect() {
    return negotiatedSizeBytes < device.sizeBytes()
        && export
            .holders()
            .find(holder)
            .filter(it -> it.request().state() == RequestState.RECONNECT)
            .isPresent();
  }

  synchronized void bind(String id, VolumeHolders current) {
    holder = id;
    observe(current);
  }

  /// A guest that has not written gets a new entry if an indistinguishable one has released theirs.
  synchronized void observe(VolumeHolders current) {
    if (current.version() < version) {
      return;
    }
    version = current.version();
    var own = current.find(holder);
    if (!isGuest && own.isPresent()) {
      mayOutliveMachine = peer.isRemote() || own.get().isRemote();
    }
    if (holder.isEmpty()
        ? peer.isRemote() && current.blocking(peer.asGuest(Access.READER, "")).isPresent()
        : isGuest
            ? own.map(it -> it.access() == Access.BLOCKED).orElse(isAdmitted)
            : own.filter(peer::owns).isEmpty()) {
      isDetached = true;
      fence(String.valueOf(VolumeHolders.detached(export.name()).getMessage()));
    } else if (isAdmitted && own.filter(it -> it.access() != Access.WRITER).isPresent()) {
      fence("this client may no longer write '%s'; restart it".formatted(export.name()));
    }
  }

  /// @param release gives up the lease
  synchronized void admit(Runnable release) {
    leaseRelease = release;
    isAdmitted = true;
    if (refusal != null) {
      fence(refusal);
    }
  }

  /// Refuses all later changes.
  synchronized void fence(String reason) {
    refusal = reason;
    if (leaseRelease != null) {
      leaseRelease.run();
      leaseRelease = null;
    }
  }

  boolean isWriting() {
    return isAdmitted && refusal == null && !isShared;
  }

  boolean hasFencedChangeInFlight() {
    return refusal != null && ended.get() != begun.get();
  }

  long changeCount() {
    return begun.get();
  }

  void requireWritable() throws StorageException {
    var _ = attachedDevice();
    var reason = refusal;
    if (reason != null) {
      throw new StorageException.Denied(reason);
    }
  }

  private BlockDevice attachedDevice() throws StorageException {
    if (isDetached()) {
      throw VolumeHolders.detached(export.name());
    }
    return device;
  }

  private void change(DeviceChange change) throws IOException {
    if (!isAdmitted) {
      synchronized (admission) {
        if (!isAdmitted) {
          requireWritable();
          arbiter.admit(this);
        }
      }
    }
    beginChange();
    try {
      change.apply();
    } finally {
      ended.incrementAndGet();
    }
  }

  /// Counts a change that may go ahead. The caller counts its end.
  private void beginChange() throws IOException {
    if (refusal == null) {
      export.confirmHolders(); // the change would otherwise be applied when the lease is resumed
    }
    begun.incrementAndGet();
    try {
      requireWritable(); // after the count, so that a successor either waits for it or stops it
    } catch (IOException | RuntimeException | Error e) {
      ended.incrementAndGet();
      throw e;
    }
  }

  /// Whether each change must be durable when it completes. A disk may forget unflushed writes only
  /// if its user forgets them too, and a client that reconnects does not repeat them.
  private boolean isSynchronous() {
    return mayReconnect && (mayOutliveMachine || export.needsFlushToSurviveKills());
  }

  private void flushIfSynchronous() throws IOException {
    if (isSynchronous()) {
      flush();
    }
  }
}
