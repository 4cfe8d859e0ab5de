package io.lumeo.thin.volume;

import io.lumeo.block.PageChecksums;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.checksum.PageScrubber;
import io.lumeo.thin.checksum.ScrubTotals;
import io.lumeo.thin.checksum.VerifiedDisk;
import io.lumeo.thin.disk.ConcurrentIo;
import io.lumeo.thin.volume.UsedExtents.Extent;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;

/// Scrubs extents of a pool's data device, in large requests that share the disk with the volumes.
/// Each stored byte is read once, however many snapshots share it. Thread-safe.
final class PoolDataScrubber {
  private static final int REQUEST_BYTES = 1 << 20;

  /// Enough to keep a disk busy while a request is verified.
  private static final int DEPTH = 4;

  private final ThinPool pool;
  private final PageScrubber pages;
  private final Executor executor;

  PoolDataScrubber(ThinPool pool, VerifiedDisk data, Executor executor) {
    this.pool = pool;
    this.executor = executor;
    this.pages = new PageScrubber(data, this::isUsed, !pool.options().readOnly());
  }

  /// @param extents of whole pages
  ScrubTotals scrub(List<Extent> extents) throws IOException {
    var requests = new ConcurrentLinkedQueue<Extent>();
    for (var extent : extents) {
      for (long at = extent.offset(); at < extent.end(); at += REQUEST_BYTES) {
        requests.add(new Extent(at, Math.min(REQUEST_BYTES, extent.end() - at)));
      }
    }
    var totals = new AtomicReference<>(ScrubTotals.NONE);
    ConcurrentIo.Transfer worker =
        () -> totals.accumulateAndGet(drain(requests), ScrubTotals::plus);
    ConcurrentIo.runAll(
        Collections.nCopies(Math.clamp(requests.size(), 1, DEPTH), worker), executor);
    return totals.get();
  }

  private ScrubTotals drain(Queue<Extent> requests) throws IOException {
    var totals = ScrubTotals.NONE;
    try (var arena = Arena.ofConfined()) {
      var buffer = arena.allocate(REQUEST_BYTES, PageChecksums.PAGE_BYTES);
      for (var next = requests.poll(); next != null; next = requests.poll()) {
        try (var _ = pool.admitJob(this, next.lengthBytes())) {
          totals = totals.plus(pages.scrub(next.offset(), buffer.asSlice(0, next.lengthBytes())));
        }
      }
    }
    return totals;
  }

  private boolean isUsed(long offset) throws IOException {
    long block = offset / pool.dataBlockBytes();
    return block < pool.status().dataTotalBlocks() && pool.usedDataBlocks(block, block + 1) > 0;
  }
}
