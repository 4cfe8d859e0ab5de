package io.lumeo.lvm.plan;

import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmSegmentRow;
import io.lumeo.storage.plan.Change.StoreSize;

/// Computes the size of a classic snapshot's copy-on-write store: data, an exception table of 16
/// bytes per chunk, and a header, each in whole chunks. LVM caps it at what the whole origin needs.
///
/// @see <a href="https://docs.kernel.org/admin-guide/device-mapper/snapshot.html">the kernel's
///   document</a>, and `dm-snap-persistent.c` for the layout of the store
public record CowStoreSizer(long originBytes, long extentBytes, long chunkBytes) {
  /// LVM's default for `--chunksize` of a snapshot.
  private static final long DEFAULT_CHUNK_BYTES = 4096;

  private static final long EXCEPTION_BYTES = 16;

  /// For a new snapshot.
  static CowStoreSizer of(long originBytes, long extentBytes) {
    return new CowStoreSizer(originBytes, extentBytes, DEFAULT_CHUNK_BYTES);
  }

  /// For an existing snapshot, whose chunk size may differ.
  public static CowStoreSizer of(LogicalVolumeRow snapshot, long extentBytes) {
    long chunk = snapshot.segments().stream().mapToLong(LvmSegmentRow::chunkBytes).max().orElse(0);
    return new CowStoreSizer(
        snapshot.originBytes(), extentBytes, chunk == 0 ? DEFAULT_CHUNK_BYTES : chunk);
  }

  /// Returns the store size in extents, capped at [#maxExtents].
  long extents(StoreSize size) {
    long wanted =
        switch (size) {
          case StoreSize.Bytes(var bytes) -> Math.ceilDiv(bytes, extentBytes);
          case StoreSize.OfOrigin(var percent) -> extentsFor(share(percent));
        };
    return Math.clamp(wanted, 1, maxExtents());
  }

  /// The size at which the store cannot overflow.
  public long maxExtents() {
    return extentsFor(originBytes);
  }

  /// A share of the origin in whole extents, as LVM counts it.
  private long share(int percent) {
    long originExtents = Math.ceilDiv(originBytes, extentBytes);
    return Math.ceilDiv(originExtents * percent, 100) * extentBytes;
  }

  private long extentsFor(long dataBytes) {
    long chunks = Math.ceilDiv(dataBytes, chunkBytes);
    long tables = Math.ceilDiv(chunks, chunkBytes / EXCEPTION_BYTES) + 1;
    return Math.ceilDiv((chunks + tables) * chunkBytes, extentBytes);
  }
}
