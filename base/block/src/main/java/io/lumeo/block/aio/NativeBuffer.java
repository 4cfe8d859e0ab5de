package io.lumeo.block.aio;

import io.lumeo.block.linux.LinuxSyscalls;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/// A native memory buffer with a segment view for devices and a byte buffer view for sockets.
///
/// It uses an automatic arena, so passing the segment to native code needs no reference counting,
/// and the garbage collector frees a leaked buffer.
public final class NativeBuffer {
  /// A multiple of the page size of every supported kernel.
  private static final long LARGEST_PAGE_BYTES = 64 << 10;

  private final MemorySegment segment;
  private final ByteBuffer bytes;

  public NativeBuffer(int sizeBytes) {
    this.segment = Arena.ofAuto().allocate(sizeBytes, 4096);
    this.bytes = segment.asByteBuffer();
  }

  public MemorySegment segment() {
    return segment;
  }

  public MemorySegment slice(long from, long lengthBytes) {
    return segment.asSlice(from, lengthBytes);
  }

  public int sizeBytes() {
    return bytes.capacity();
  }

  /// Returns a view of `[from, to)` for channel I/O. The view is reused, so it is valid only until
  /// the next call.
  public ByteBuffer bytes(int from, int to) {
    return bytes.limit(to).position(from);
  }

  /// Returns its whole pages to the system now, because a collection may be far off. Its content is
  /// undefined afterwards.
  void discard() {
    long skipped = -segment.address() & (LARGEST_PAGE_BYTES - 1);
    long lengthBytes = (segment.byteSize() - skipped) & -LARGEST_PAGE_BYTES;
    if (lengthBytes > 0) {
      var _ = LinuxSyscalls.discardMemory(slice(skipped, lengthBytes)); // else the collection does
    }
  }
}
