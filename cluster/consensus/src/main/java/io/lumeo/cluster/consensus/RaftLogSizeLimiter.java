package io.lumeo.cluster.consensus;

import io.lumeo.cluster.consensus.workaround.JoiningMemberInterceptor;
import java.io.File;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;

/// Admission control that keeps the Raft log within its size limit, however long a snapshot takes.
/// Thread-safe.
///
/// Entries wait only for events that need no further entry: a write in progress, or a snapshot that
/// frees a segment. Otherwise they are admitted, because they may be needed to commit earlier
/// entries. This prevents deadlock.
final class RaftLogSizeLimiter {
  /// An upper bound on Ratis's overhead per command.
  private static final int OVERHEAD_BYTES = 160;

  /// The open segment has no last index.
  private static final Pattern SEGMENT = Pattern.compile("log_(?:\\d+-(\\d+)|inprogress_\\d+)");

  private record SegmentFile(long lastIndex, long bytes) {}

  private final long maxBytes;
  private final Supplier<RaftServer.Division> division;
  private final Runnable requestSnapshot;
  private final FollowerCatchUpTracker catchUp;

  /// The sizes of the leader's entries that may not be in the files yet, by index.
  private final TreeMap<Long, Integer> unwritten = new TreeMap<>();

  /// The total size of this master's in-flight proposals.
  private final AtomicLong proposedBytes = new AtomicLong();

  /// The bytes that may be admitted before the files are measured again.
  private final AtomicLong creditBytes = new AtomicLong();

  private volatile boolean snapshotsFailing;

  /// @param requestSnapshot must not block
  RaftLogSizeLimiter(
      long maxBytes,
      Supplier<RaftServer.Division> division,
      FollowerCatchUpTracker catchUp,
      Runnable requestSnapshot) {
    this.catchUp = catchUp;
    this.maxBytes = maxBytes;
    this.division = division;
    this.requestSnapshot = requestSnapshot;
  }

  /// Tries to admit entries on a follower. A joining master cannot request a snapshot, and relies
  /// on Ratis's periodic ones.
  synchronized boolean admit(List<LogEntryProto> entries) {
    if (JoiningMemberInterceptor.isJoining(division.get())) {
      return true;
    }
    if (!tryReserve(entries.stream().mapToLong(RaftLogSizeLimiter::sizeBytes).sum())) {
      return false;
    }
    entries.forEach(entry -> unwritten.put(entry.getIndex(), sizeBytes(entry)));
    return true;
  }

  /// Tries to admit a command on the leader. On success, the caller must later call [#release].
  synchronized boolean admit(byte[] command) {
    if (!tryReserve(command.length + OVERHEAD_BYTES)) {
      return false;
    }
    proposedBytes.addAndGet(command.length + OVERHEAD_BYTES);
    return true;
  }

  /// Like `admit`, but fails instead of measuring the files, and so never waits for the disk.
  boolean admitWithoutBlocking(byte[] command) {
    long bytes = (long) command.length + OVERHEAD_BYTES;
    if (mustMeasure(bytes)) {
      return false;
    }
    creditBytes.addAndGet(-bytes);
    proposedBytes.addAndGet(bytes);
    return true;
  }

  void release(byte[] command) {
    proposedBytes.addAndGet(-(command.length + OVERHEAD_BYTES));
  }

  /// Lifts the limit while snapshots fail: an oversized log is better than an unavailable master.
  void setSnapshotsFailing(boolean fail) {
    snapshotsFailing = fail;
  }

  private boolean mustMeasure(long bytes) {
    return creditBytes.get() < bytes && !snapshotsFailing && !catchUp.isAnyCatchingUp();
  }

  private boolean tryReserve(long bytes) {
    var log = division.get().getRaftLog();
    long flushed = log.getFlushIndex();
    unwritten.headMap(flushed, true).clear();
    if (mustMeasure(bytes)) {
      long proposed = proposedBytes.get(); // first, so that no entry is missed on its way to a file

      // Segments before the start index are deleted before anything more is written.
      long start = log.getStartIndex();
      var segments =
          segments().stream().filter(it -> start >= 0 && it.lastIndex() >= start).toList();
      creditBytes.set(
          maxBytes
              - segments.stream().mapToLong(SegmentFile::bytes).sum()
              - unwritten.values().stream().mapToLong(Integer::longValue).sum()
              - proposed);
      if (creditBytes.get() < bytes) {
        long last = log.getNextIndex() - 1;
        long purgeableIndex =
            Math.min(log.getLastCommittedIndex(), last - RatisSettings.retainedEntries(maxBytes));
        if (segments.stream().anyMatch(it -> it.lastIndex() <= purgeableIndex)) {
          requestSnapshot.run();
          return false;
        }
        if (flushed < last || proposed > 0) {
          return false;
        }
      }
    }
    creditBytes.addAndGet(-bytes);
    return true;
  }

  /// Lists the segments. Retries if one was concurrently closed, which renames it.
  private List<SegmentFile> segments() {
    var directory = division.get().getRaftStorage().getStorageDir().getCurrentDir();
    while (true) {
      var files = files(directory);
      var segments = files.stream().flatMap(RaftLogSizeLimiter::segment).toList();
      if (files.equals(files(directory))) {
        return segments;
      }
    }
  }

  private static List<File> files(File directory) {
    return Stream.ofNullable(directory.listFiles()).flatMap(Stream::of).sorted().toList();
  }

  private static Stream<SegmentFile> segment(File file) {
    var name = SEGMENT.matcher(file.getName());
    if (!name.matches()) {
      return Stream.of();
    }
    var last = name.group(1);
    return Stream.of(
        new SegmentFile(last == null ? Long.MAX_VALUE : Long.parseLong(last), file.length()));
  }

  /// Returns the entry's size on disk, including its length and checksum.
  private static int sizeBytes(LogEntryProto entry) {
    return entry.getSerializedSize() + 2 * Integer.BYTES;
  }
}
