package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.ExtentGeometry;
import java.time.Duration;
import java.util.Arrays;

/// Estimates how much a replica's clients gain from the performance tier.
///
/// Heat is measured in seeks. A small request at a new position is one, and so is the flush of
/// small writes. Other transfers count only by their size, so that scans and backups stay cold.
/// Heat decays on two time scales: the long one finds data that is used steadily, even at the low
/// rate of a saturated hard disk, and the short one follows a hot set that moves.
///
/// It is kept in memory only. Confined to the event loop, whose clock supplies all times.
final class ReplicaHeat {
  /// About the time that a hard disk needs to transfer an extent, so a move pays for itself.
  private static final double HOT = 256;

  /// More than the random difference between two replicas that are used at the same rate.
  private static final double SHORT_TERM_MARGIN = 32;

  /// About 24 seeks a second. A replica in the tier reaches rates that no slow disk can match, and
  /// would otherwise keep its place long after its use has ended.
  private static final double MAX_SHORT_TERM = 16 * HOT;

  // An extent becomes hot when it is read more than eight times, or written more than twice.
  private static final double READ_PASS = HOT / 8;
  private static final double WRITE_PASS = HOT / 2;

  private static final double LONG_HALF_LIFE_NANOS = Duration.ofHours(1).toNanos();
  private static final double SHORT_HALF_LIFE_NANOS = Duration.ofMinutes(2).toNanos();
  private static final long MEMORY_NANOS = Duration.ofDays(4).toNanos();

  /// The number of interleaved sequential streams that are recognized.
  private static final int STREAMS = 4;

  /// A request continues a stream if it is within this part of an extent, 1 MiB, of the last one.
  /// That tolerates gaps, and requests that overtake each other.
  private static final int STREAM_WINDOWS_PER_EXTENT = 256;

  /// The offset of the last request of each stream, the most recent first. Empty until it is used.
  private long[] streams = {};

  private double longTerm;
  private double shortTerm;
  private long updatedNanos;
  private boolean wasHot;
  private long hotNanos;

  void onRead(long nowNanos, ExtentGeometry geometry, long offset, long lengthBytes) {
    onRequest(nowNanos, geometry, offset, lengthBytes, READ_PASS);
  }

  void onWrite(long nowNanos, ExtentGeometry geometry, long offset, long lengthBytes) {
    onRequest(nowNanos, geometry, offset, lengthBytes, WRITE_PASS);
  }

  /// Records a flush of so many written bytes. A database log is sequential, but waits for each.
  void onFlush(long nowNanos, ExtentGeometry geometry, long bytes) {
    if (bytes > 0 && !geometry.isBulk(bytes)) {
      add(nowNanos, 1);
    }
  }

  /// Whether it is worth promoting: it has been used often, and is still in use.
  boolean isHot(long nowNanos) {
    return longTerm(nowNanos) >= HOT && shortTerm(nowNanos) >= 1;
  }

  /// Whether it has been hot within the last four days, which span a long weekend.
  boolean wasHot(long nowNanos) {
    return wasHot && nowNanos - hotNanos < MEMORY_NANOS;
  }

  /// Whether it should take the place of `other`. The factor and the margin are the hysteresis:
  /// replicas that are used about equally never trade places.
  boolean displaces(ReplicaHeat other, long nowNanos) {
    double recentLead = shortTerm(nowNanos) - 2 * other.shortTerm(nowNanos);
    double steadyLead = longTerm(nowNanos) - 2 * other.longTerm(nowNanos);
    return recentLead >= SHORT_TERM_MARGIN || (recentLead > 0 && steadyLead >= HOT);
  }

  double longTerm(long nowNanos) {
    return decayed(longTerm, nowNanos, LONG_HALF_LIFE_NANOS);
  }

  double shortTerm(long nowNanos) {
    return decayed(shortTerm, nowNanos, SHORT_HALF_LIFE_NANOS);
  }

  private void onRequest(
      long nowNanos, ExtentGeometry geometry, long offset, long lengthBytes, double pass) {
    if (lengthBytes > 0) {
      boolean sequential =
          geometry.isBulk(lengthBytes)
              || continuesStream(offset, geometry.extentBytes() / STREAM_WINDOWS_PER_EXTENT);
      add(nowNanos, sequential ? pass * lengthBytes / geometry.extentBytes() : 1);
    }
  }

  /// Makes the request's stream the most recent one. A new stream replaces the least recent.
  private boolean continuesStream(long offset, long windowBytes) {
    int index = 0;
    while (index < streams.length && Math.abs(offset - streams[index]) > windowBytes) {
      index++;
    }
    boolean found = index < streams.length;
    if (!found && streams.length < STREAMS) {
      streams = Arrays.copyOf(streams, streams.length + 1);
    }
    System.arraycopy(streams, 0, streams, 1, Math.min(index, streams.length - 1));
    streams[0] = offset;
    return found;
  }

  private void add(long nowNanos, double seeks) {
    longTerm = longTerm(nowNanos) + seeks;
    shortTerm = Math.min(shortTerm(nowNanos) + seeks, MAX_SHORT_TERM);
    updatedNanos = nowNanos;
    if (longTerm >= HOT) {
      wasHot = true;
      hotNanos = nowNanos;
    }
  }

  private double decayed(double heat, long nowNanos, double halfLifeNanos) {
    return heat == 0 ? 0 : heat * StrictMath.pow(0.5, (nowNanos - updatedNanos) / halfLifeNanos);
  }
}
