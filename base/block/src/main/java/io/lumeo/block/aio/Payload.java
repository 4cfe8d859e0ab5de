package io.lumeo.block.aio;

import io.lumeo.block.Invariant;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// The data of a request or reply, in a buffer that returns to a pool when its last owner has
/// [released][#release] it. Thread-safe; the content must not change once it is shared.
///
/// Releasing is optional, because the garbage collector frees a buffer that is left over. An owner
/// that cannot tell whether another thread still uses it, as after a timeout, must not release it.
/// Any use after the last release fails an invariant.
public final class Payload {
  /// No bytes.
  public static final Payload EMPTY = of(MemorySegment.ofArray(new byte[0]));

  /// Smaller payloads are on the heap, where they are cheap, and waste no space to rounding.
  private static final int MIN_POOLED_BYTES = 32 << 10;

  private static final int PAGE_BYTES = 4096;
  private static final long MAX_IDLE_BYTES = 64L << 20;
  private static final NativeBufferPool POOL =
      new NativeBufferPool(MAX_IDLE_BYTES, NativeBuffer::new);

  /// In tests, a released buffer is overwritten, to expose a segment that was kept too long.
  private static final boolean POISONS = Payload.class.desiredAssertionStatus();

  /// One use of a buffer, which all its slices share.
  private record Allocation(
      MemorySegment bytes, @Nullable NativeBuffer buffer, AtomicInteger owners) {}

  private final MemorySegment bytes;

  /// Null if the memory is not pooled.
  private final @Nullable Allocation allocation;

  private Payload(MemorySegment bytes, @Nullable Allocation allocation) {
    this.bytes = bytes;
    this.allocation = allocation;
  }

  /// Wraps memory that never changes again. Retaining and releasing it do nothing.
  public static Payload of(MemorySegment bytes) {
    return new Payload(bytes, null);
  }

  /// Returns a payload with undefined content, which the caller owns.
  ///
  /// @param deviceOffset where it is read or written. A large payload has the same position within
  ///   a page, as direct I/O requires
  public static Payload allocate(int lengthBytes, long deviceOffset) {
    int skipped = Math.floorMod(deviceOffset, PAGE_BYTES);
    var buffer = lengthBytes < MIN_POOLED_BYTES ? null : POOL.acquire(skipped + lengthBytes);
    var bytes =
        buffer == null
            ? MemorySegment.ofArray(new byte[lengthBytes])
            : buffer.slice(skipped, lengthBytes);
    return new Payload(bytes, new Allocation(bytes, buffer, new AtomicInteger(1)));
  }

  /// Returns a copy of `source`, which the caller owns.
  public static Payload copyOf(MemorySegment source) {
    var copy = allocate(Math.toIntExact(source.byteSize()), 0);
    copy.bytes.copyFrom(source);
    return copy;
  }

  /// Returns the bytes, which are valid until the caller releases this payload.
  public MemorySegment segment() {
    Invariant.check(
        allocation == null || allocation.owners().get() > 0, "a released payload is not used");
    return bytes;
  }

  public long byteSize() {
    return bytes.byteSize();
  }

  /// Returns a part, which has the same owners as the whole.
  public Payload slice(long offset, long lengthBytes) {
    return new Payload(bytes.asSlice(offset, lengthBytes), allocation);
  }

  /// Adds an owner. The caller must be one, or act for one.
  public Payload retain() {
    Invariant.check(tryRetain(), "a released payload is not retained");
    return this;
  }

  /// Adds an owner, unless the last one has released it.
  public boolean tryRetain() {
    return allocation == null || allocation.owners().getAndUpdate(n -> n > 0 ? n + 1 : 0) > 0;
  }

  /// Removes an owner.
  public void release() {
    if (allocation == null) {
      return;
    }
    int owners = allocation.owners().decrementAndGet();
    Invariant.check(owners >= 0, "a payload is released once by each owner");
    if (owners == 0 && POISONS) {
      allocation.bytes().fill((byte) 0xdb);
    }
    var buffer = allocation.buffer();
    if (owners == 0 && buffer != null) {
      POOL.release(buffer);
    }
  }

  /// Copies the bytes to `target`, and releases this payload.
  public void moveTo(MemorySegment target) {
    target.copyFrom(segment());
    release();
  }

  /// Releases this payload, and returns its bytes in memory that stays valid.
  public MemorySegment moveToHeap() {
    if (allocation == null) {
      return bytes;
    }
    var copy = MemorySegment.ofArray(segment().toArray(ValueLayout.JAVA_BYTE));
    release();
    return copy;
  }

  @Override
  public String toString() {
    return byteSize() + " bytes";
  }
}
