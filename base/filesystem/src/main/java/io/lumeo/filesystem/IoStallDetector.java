package io.lumeo.filesystem;

import java.util.stream.Stream;

/// Decides from successive samples of a block device's counters whether some of its requests hang.
///
/// Reads, writes and flushes are judged separately, because a full pool still completes reads. A
/// kind is stalled from the first sample until it makes progress or becomes idle. Not thread-safe.
final class IoStallDetector {
  /// A request that NBD resends leaves `inflight` for a moment without completing.
  private static final int SAMPLES_UNTIL_IDLE = 3;

  private final boolean isMultiQueue;
  private Sample last;
  private boolean readsWait;
  private boolean writesWait;

  /// For flushes, and for requests that the driver has not taken. Only `stat` counts those.
  private boolean othersWait;

  private int samplesWithoutReads;
  private int samplesWithoutWrites;

  /// The counters of a device; see the kernel's `Documentation/block/stat.rst`.
  ///
  /// @param writes includes the flushes that a file system has requested
  /// @param pending all requests that have begun and not completed
  /// @param readsInFlight includes flushes on older kernels
  /// @param writesInFlight includes discards
  record Sample(
      long reads,
      long writes,
      long writtenSectors,
      long discards,
      long flushes,
      long pending,
      long readsInFlight,
      long writesInFlight) {
    private static final int READS = 0;
    private static final int WRITES = 4;
    private static final int WRITTEN_SECTORS = 6;
    private static final int PENDING = 8;
    private static final int DISCARDS = 11;

    /// Since Linux 5.5.
    private static final int FLUSHES = 15;

    /// Parses the attributes `stat` and `inflight`.
    static Sample parse(String stat, String inflight) {
      var counters = numbers(stat);
      var directions = numbers(inflight);
      return new Sample(
          counters[READS],
          counters[WRITES],
          counters[WRITTEN_SECTORS],
          counters[DISCARDS],
          counters.length > FLUSHES ? counters[FLUSHES] : 0,
          counters[PENDING],
          directions[0],
          directions[1]);
    }

    private static long[] numbers(String line) {
      return Stream.of(line.strip().split(" +", -1)).mapToLong(Long::parseUnsignedLong).toArray();
    }
  }

  /// @param isMultiQueue whether it uses blk-mq, where a flush is never a write in flight
  IoStallDetector(Sample first, boolean isMultiQueue) {
    this.isMultiQueue = isMultiQueue;
    last = first;
    readsWait = first.readsInFlight() > 0;
    writesWait = first.writesInFlight() > 0;
    othersWait = first.pending() > 0;
  }

  /// Whether one kind of request has waited through all samples.
  boolean isStalled() {
    return readsWait || writesWait || othersWait;
  }

  void add(Sample next) {
    boolean hasRead = next.reads() != last.reads();
    boolean hasDiscarded = next.discards() != last.discards();
    boolean hasWrittenOrFlushed = next.writes() != last.writes();
    boolean hasWritten =
        isMultiQueue ? next.writtenSectors() != last.writtenSectors() : hasWrittenOrFlushed;
    samplesWithoutReads = next.readsInFlight() > 0 ? 0 : samplesWithoutReads + 1;
    samplesWithoutWrites = next.writesInFlight() > 0 ? 0 : samplesWithoutWrites + 1;

    if (hasRead || next.flushes() != last.flushes() || samplesWithoutReads >= SAMPLES_UNTIL_IDLE) {
      readsWait = false;
    }
    if (hasWritten || hasDiscarded || samplesWithoutWrites >= SAMPLES_UNTIL_IDLE) {
      writesWait = false;
    }
    // A busy reader alone can keep the queue from ever being empty.
    boolean hasBusyReader = hasRead && next.readsInFlight() > 0;
    if (hasWrittenOrFlushed || hasDiscarded || hasBusyReader || next.pending() == 0) {
      othersWait = false;
    }
    last = next;
  }
}
