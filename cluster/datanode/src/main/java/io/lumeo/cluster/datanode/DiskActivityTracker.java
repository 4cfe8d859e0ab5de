package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/// Tracks the recent work of one disk. Confined to the event loop.
final class DiskActivityTracker {
  /// Several rounds of the store's writeback, in which operations complete in bursts.
  private static final int WINDOW_BEATS = 4;

  /// A faster read may have come from the cache, and says nothing about the disk.
  private static final long MIN_DISK_READ_NANOS = 4_000_000;

  private final ExtentGeometry geometry;
  private final long windowMillis;
  private final long[] operationsByBeat = new long[WINDOW_BEATS + 1];
  private final long[] bytesByBeat = new long[WINDOW_BEATS + 1];

  /// The volumes that wait for flushes of small writes, each with the heartbeat of the last.
  private final Map<Long, Long> smallFlushes = new HashMap<>();

  private long beat;

  DiskActivityTracker(Datanode.Settings settings) {
    this.geometry = settings.geometry();
    this.windowMillis = settings.timings().heartbeat().multipliedBy(WINDOW_BEATS).toMillis();
  }

  /// Records a completed read or write, which counts once per block.
  void onCompleted(long lengthBytes) {
    operationsByBeat[index()] += Math.max(1, lengthBytes / geometry.blockBytes());
    bytesByBeat[index()] += lengthBytes;
  }

  void onRead(long lengthBytes, long tookNanos) {
    if (tookNanos >= MIN_DISK_READ_NANOS) {
      onCompleted(lengthBytes);
    } else {
      bytesByBeat[index()] += lengthBytes;
    }
  }

  DatanodeRequest.DiskActivity recent() {
    return new DatanodeRequest.DiskActivity(perSecond(operationsByBeat), perSecond(bytesByBeat));
  }

  /// Records that a volume waits for a flush of so many bytes.
  void onFlush(long volume, long bytes) {
    if (bytes > 0 && !geometry.isBulk(bytes)) {
      smallFlushes.put(volume, beat);
    }
  }

  /// Whether leaving these bytes unflushed would delay another volume. A flush covers the whole
  /// disk, so a database would otherwise wait for all that a stream has written since its last
  /// commit.
  boolean wouldDelayOthers(long volume, long bytes) {
    return geometry.isBulk(bytes)
        && smallFlushes.size() > (smallFlushes.containsKey(volume) ? 1 : 0);
  }

  void onHeartbeat() {
    smallFlushes.values().removeIf(last -> last < beat);
    beat++;
    operationsByBeat[index()] = 0;
    bytesByBeat[index()] = 0;
  }

  private int index() {
    return (int) (beat % operationsByBeat.length);
  }

  private long perSecond(long[] byBeat) {
    return Arrays.stream(byBeat).sum() * 1000 / windowMillis;
  }
}
