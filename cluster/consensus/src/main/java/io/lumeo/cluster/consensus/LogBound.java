package io.lumeo.cluster.consensus;

import java.io.File;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;

/// Says whether this master's log may take more, so that it stays within its size however long a
/// snapshot takes. Thread-safe.
///
/// Entries wait only for what ends without a further entry: a write that is under way, or a
/// snapshot that frees a segment. Otherwise they are let in, since they may be what commits the
/// others. So it cannot deadlock.
final class LogBound {
  /// More than Ratis adds to a command, with the entry in which it notes the commit.
  private static final int OVERHEAD_BYTES = 160;

  /// The open segment has no last index.
  private static final Pattern SEGMENT = Pattern.compile("log_(?:\\d+-(\\d+)|inprogress_\\d+)");

  private record Segment(long lastIndex, long bytes) {}

  private final long maxBytes;
  private final Supplier<RaftServer.Division> division;
  private final Runnable askForSnapshot;

  /// The sizes of the leader's entries that may not be in the files yet, by index.
  private final TreeMap<Long, Integer> unwritten = new TreeMap<>();

  /// The size of this master's own proposals that have not ended.
  private long proposedBytes;

  /// What may come before the files are looked at again.
  private long creditBytes;

  private volatile boolean snapshotsFail;

  /// @param askForSnapshot must not block
  LogBound(long maxBytes, Supplier<RaftServer.Division> division, Runnable askForSnapshot) {
    this.maxBytes = maxBytes;
    this.division = division;
    this.askForSnapshot = askForSnapshot;
  }

  /// For a follower.
  synchronized boolean admit(List<LogEntryProto> entries) {
    if (!take(entries.stream().mapToLong(LogBound::sizeBytes).sum())) {
      return false;
    }
    entries.forEach(entry -> unwritten.put(entry.getIndex(), sizeBytes(entry)));
    return true;
  }

  /// For the leader. If it is admitted, [#ended] must follow.
  synchronized boolean admit(byte[] command) {
    if (!take(command.length + OVERHEAD_BYTES)) {
      return false;
    }
    proposedBytes += command.length + OVERHEAD_BYTES;
    return true;
  }

  synchronized void ended(byte[] command) {
    proposedBytes -= command.length + OVERHEAD_BYTES;
  }

  /// While no snapshot can be written there is no bound: a longer log is better than no master.
  void snapshotsFail(boolean fail) {
    snapshotsFail = fail;
  }

  private boolean take(long bytes) {
    var log = division.get().getRaftLog();
    long flushed = log.getFlushIndex();
    unwritten.headMap(flushed, true).clear();
    if (creditBytes < bytes && !snapshotsFail) {
      // Those before the start are deleted before anything more is written.
      long start = log.getStartIndex();
      var segments =
          segments().stream().filter(it -> start >= 0 && it.lastIndex() >= start).toList();
      creditBytes =
          maxBytes
              - segments.stream().mapToLong(Segment::bytes).sum()
              - unwritten.values().stream().mapToLong(Integer::longValue).sum()
              - proposedBytes;
      if (creditBytes < bytes) {
        long last = log.getNextIndex() - 1;
        long dispensable =
            Math.min(log.getLastCommittedIndex(), last - RatisSettings.keptEntries(maxBytes));
        if (segments.stream().anyMatch(it -> it.lastIndex() <= dispensable)) {
          askForSnapshot.run();
          return false;
        }
        if (flushed < last || proposedBytes > 0) {
          return false;
        }
      }
    }
    creditBytes -= bytes;
    return true;
  }

  /// Looks again if a segment was closed meanwhile, which renames it.
  private List<Segment> segments() {
    var directory = division.get().getRaftStorage().getStorageDir().getCurrentDir();
    while (true) {
      var files = files(directory);
      var segments = files.stream().flatMap(LogBound::segment).toList();
      if (files.equals(files(directory))) {
        return segments;
      }
    }
  }

  private static List<File> files(File directory) {
    return Stream.ofNullable(directory.listFiles()).flatMap(Stream::of).sorted().toList();
  }

  private static Stream<Segment> segment(File file) {
    var name = SEGMENT.matcher(file.getName());
    if (!name.matches()) {
      return Stream.of();
    }
    var last = name.group(1);
    return Stream.of(
        new Segment(last == null ? Long.MAX_VALUE : Long.parseLong(last), file.length()));
  }

  /// With its length and checksum.
  private static int sizeBytes(LogEntryProto entry) {
    return entry.getSerializedSize() + 2 * Integer.BYTES;
  }
}
