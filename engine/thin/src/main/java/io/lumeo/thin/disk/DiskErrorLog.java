package io.lumeo.thin.disk;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The error counts and bad ranges of a pool, like those of `zpool status` and md's bad block log.
/// They stay in a properties file until they are rewritten or cleared.
///
/// The disk that fails may also fail to store the file. It is then written with the next change, or
/// on closing. Thread-safe; I/O to good ranges takes no lock.
public final class DiskErrorLog implements Closeable {
  private static final System.Logger LOG = System.getLogger(DiskErrorLog.class.getName());
  private static final int MAX_BYTES = 64 << 20;

  /// Further failures are only counted.
  private static final int MAX_FAILED_RANGES = 1024;

  /// Further corruption is left to the checksums, until some of this is repaired.
  private static final int MAX_CORRUPT_RANGES = 4096;

  private static final long MAX_CORRUPT_BYTES = 1L << 30;

  /// With more bad blocks, their locations are saved together.
  private static final int MAX_BLOCKS_SAVED_SINGLY = 64;

  private final long blockBytes;
  private volatile DiskErrorCounts counts = DiskErrorCounts.NONE;

  /// Disjoint, by their first byte. Replaced instead of modified.
  private volatile NavigableMap<Long, BadRange> ranges = new TreeMap<>();

  /// The virtual block of each bad data block. All devices that share it map it at the same one.
  private final Map<Long, Long> virtualBlocks = new ConcurrentHashMap<>();

  private Path file;
  private boolean isDirty;

  /// The step that makes a move final.
  @FunctionalInterface
  public interface MoveCommit {
    /// Commits the move.
    ///
    /// @throws IOException if the pool stays where it was
    void run() throws IOException;
  }

  private DiskErrorLog(Path file, long blockBytes) {
    this.file = file;
    this.blockBytes = blockBytes;
  }

  /// Loads the log; a missing file yields an empty one.
  public static DiskErrorLog open(Path file, long blockBytes) throws IOException {
    var log = new DiskErrorLog(file, blockBytes);
    if (Files.exists(file)) {
      try (var directory = TrustedDirectory.openParentOf(file)) {
        log.load(directory.read(String.valueOf(file.getFileName()), MAX_BYTES));
      } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
        throw new StorageException.Damaged(
            "cannot parse %s (%s); if you move it away, the pool forgets its disk errors"
                .formatted(file, e.getMessage()),
            e);
      }
    }
    return log;
  }

  public DiskErrorCounts counts() {
    return counts;
  }

  /// The parts of the bad ranges within `[begin, end)`, in ascending order.
  public List<BadRange> rangesIn(long begin, long end) {
    var all = ranges;
    return all.isEmpty()
        ? List.of()
        : overlapping(all, begin, end).stream()
            .map(range ->
                new BadRange(
                    Math.max(begin, range.begin()), Math.min(end, range.end()), range.state()))
            .toList();
  }

  /// The virtual blocks that map bad data blocks, by data block.
  public Map<Long, Long> virtualBlocks() {
    return Map.copyOf(virtualBlocks);
  }

  /// Records where a data block is mapped, if it is bad. Returns whether that is new.
  public synchronized boolean locate(long dataBlock, long virtualBlock) {
    if (isBad(dataBlock)
        && !Objects.equals(virtualBlocks.put(dataBlock, virtualBlock), virtualBlock)) {
      isDirty = true;
      if (virtualBlocks.size() <= MAX_BLOCKS_SAVED_SINGLY) {
        trySave();
      }
      return true;
    }
    return false;
  }

  /// Records that the bytes `[begin, end)` do not match their checksums. It is saved when they are
  /// [located][#locate].
  ///
  /// @return false if the log is full
  public synchronized boolean recordCorrupt(long begin, long end) {
    var known =
        ranges.values().stream()
            .filter(it -> it.state() == BadRange.State.CORRUPT)
            .collect(Collectors.summarizingLong(it -> it.end() - it.begin()));
    if (known.getCount() >= MAX_CORRUPT_RANGES || known.getSum() >= MAX_CORRUPT_BYTES) {
      return rangesIn(begin, end).stream().mapToLong(it -> it.end() - it.begin()).sum()
          == end - begin;
    }
    add(new BadRange(begin, end, BadRange.State.CORRUPT));
    return true;
  }

  /// Forgets the corruption of bytes that match their checksums again. Durable on return.
  public void clearCorrupt(long begin, long end) throws IOException {
    if (rangesIn(begin, end).stream().anyMatch(it -> it.state() == BadRange.State.CORRUPT)) {
      synchronized (this) {
        remove(begin, end, BadRange.State.CORRUPT::equals);
        save();
      }
    }
  }

  /// Resets the counts, and forgets the failures that caused no permanent data loss.
  public synchronized void clear() throws IOException {
    counts = DiskErrorCounts.NONE;
    remove(0, Long.MAX_VALUE, BadRange.State.FAILED::equals);
    save();
  }

  /// Declares the present content of a range good. Durable on return if its reads had failed.
  public synchronized void markGood(long begin, long end) throws IOException {
    boolean wasLost = firstFailingReads(begin, end).isPresent();
    remove(begin, end, _ -> true);
    if (wasLost) {
      save();
    } else {
      trySave();
    }
  }

  /// Writes the log of a new disk, which lacks the uncopied ranges, and switches to it if the move
  /// commits.
  ///
  /// @param kept the errors that still matter there
  /// @throws IOException if it does not
  public synchronized void moveTo(
      Path target, MirrorTarget guard, DiskErrorCounts kept, MoveCommit commit) throws IOException {
    var lost = new TreeMap<Long, BadRange>();
    ranges.values().stream()
        .filter(range -> range.state() != BadRange.State.FAILED)
        .forEach(range ->
            lost.put(
                range.begin(),
                range.state().failsReads() ? range : range.with(BadRange.State.LOST)));
    guard.run(MirrorTarget.Deadline.SYNC, () -> write(target, kept, lost.values()));
    commit.run();
    file = target;
    counts = kept;
    publish(lost);
    isDirty = false;
  }

  /// Marks the uncopied ranges of an abandoned move as failed, so that they are tried again.
  public synchronized void abandonMove() {
    var next = new TreeMap<>(ranges);
    next.replaceAll((_, range) ->
        range.state() == BadRange.State.UNCOPIED ? range.with(BadRange.State.FAILED) : range);
    ranges = next;
    saveIfChanged();
  }

  @Override
  public void close() {
    saveIfChanged();
  }

  /// Writes the log if it has unsaved changes and the disk allows.
  public synchronized void saveIfChanged() {
    if (isDirty) {
      trySave();
    }
  }

  long blockBytes() {
    return blockBytes;
  }

  Optional<BadRange> firstFailingReads(long begin, long end) {
    return ranges.isEmpty()
        ? Optional.empty()
        : rangesIn(begin, end).stream().filter(range -> range.state().failsReads()).findFirst();
  }

  /// @param range null if no data is known to be affected
  synchronized void record(
      DiskErrorCounts.Operation operation, IOException failure, @Nullable BadRange range) {
    counts = counts.plus(operation, String.valueOf(failure.getMessage()));
    if (range != null
        && (range.state() != BadRange.State.FAILED
            || ranges.values().stream()
                    .filter(known -> known.state() == BadRange.State.FAILED)
                    .count()
                < MAX_FAILED_RANGES)) {
      add(range);
    }
    isDirty = true;
    if (range == null || range.state() != BadRange.State.UNCOPIED) {
      trySave(); // a move saves its ranges when it ends
    }
  }

  synchronized void markReadable(long begin, long end) {
    remove(begin, end, BadRange.State.FAILED::equals);
  }

  synchronized void markCopied(long begin, long end) {
    remove(begin, end, BadRange.State.UNCOPIED::equals);
  }

  /// Replaces only failed ranges, because the other states say more.
  private void add(BadRange range) {
    var next = without(range.begin(), range.end(), BadRange.State.FAILED::equals);
    long at = range.begin();
    for (var worse : overlapping(next, range.begin(), range.end())) {
      put(next, at, worse.begin(), range.state());
      at = worse.end();
    }
    put(next, at, range.end(), range.state());
    ranges = next;
    isDirty = true;
  }

  private void remove(long begin, long end, Predicate<BadRange.State> isRemoved) {
    publish(without(begin, end, isRemoved));
  }

  private NavigableMap<Long, BadRange> without(
      long begin, long end, Predicate<BadRange.State> isRemoved) {
    var next = new TreeMap<>(ranges);
    for (var range : overlapping(ranges, begin, end)) {
      if (isRemoved.test(range.state())) {
        next.remove(range.begin());
        put(next, range.begin(), begin, range.state());
        put(next, end, range.end(), range.state());
      }
    }
    return next;
  }

  private void publish(NavigableMap<Long, BadRange> next) {
    ranges = next;
    virtualBlocks.keySet().removeIf(block -> !isBad(block));
    isDirty = true;
  }

  private boolean isBad(long dataBlock) {
    return !rangesIn(dataBlock * blockBytes, (dataBlock + 1) * blockBytes).isEmpty();
  }

  /// Joins the range to its predecessor if they touch.
  private static void put(
      NavigableMap<Long, BadRange> all, long begin, long end, BadRange.State state) {
    if (begin < end) {
      var before = all.lowerEntry(begin);
      long from =
          before != null && before.getValue().end() == begin && before.getValue().state() == state
              ? before.getKey()
              : begin;
      all.put(from, new BadRange(from, end, state));
    }
  }

  private static List<BadRange> overlapping(
      NavigableMap<Long, BadRange> all, long begin, long end) {
    return all.subMap(Objects.requireNonNullElse(all.floorKey(begin), begin), end).values().stream()
        .filter(range -> range.end() > begin)
        .toList();
  }

  private void trySave() {
    try {
      save();
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot record the disk errors in {0}: {1}",
          file,
          e.getMessage());
    }
  }

  /// Writes the log durably.
  public synchronized void save() throws IOException {
    isDirty = true;
    write(file, counts, ranges.values());
    isDirty = false;
  }

  private void write(Path path, DiskErrorCounts totals, Collection<BadRange> all)
      throws IOException {
    var fields = new Properties();
    fields.putAll(
        Map.of(
            "reads",
            "" + totals.reads(),
            "writes",
            "" + totals.writes(),
            "flushes",
            "" + totals.flushes(),
            "last",
            totals.last()));
    all.forEach(
        range -> fields.setProperty("range." + range.begin(), range.end() + " " + range.state()));
    virtualBlocks.forEach(
        (block, virtual) -> fields.setProperty("block." + block, virtual.toString()));
    var bytes = new ByteArrayOutputStream();
    fields.store(bytes, "The disk errors of a Lumeo pool");
    try (var directory = TrustedDirectory.openParentOf(path)) {
      var name = String.valueOf(path.getFileName());
      if (all.isEmpty() && totals.equals(DiskErrorCounts.NONE)) {
        directory.delete(name);
      } else {
        directory.write(name, bytes.toByteArray(), TrustedDirectory.READABLE);
      }
      directory.flush();
    }
  }

  private void load(byte[] content) throws IOException {
    var fields = new Properties();
    fields.load(new ByteArrayInputStream(content));
    counts =
        new DiskErrorCounts(
            Long.parseLong(fields.getProperty("reads")),
            Long.parseLong(fields.getProperty("writes")),
            Long.parseLong(fields.getProperty("flushes")),
            fields.getProperty("last", ""));
    for (var name : fields.stringPropertyNames()) {
      var key = name.split("\\.", -1);
      var value = fields.getProperty(name).split(" ", -1);
      if (key[0].equals("range")) {
        put(
            ranges,
            Long.parseLong(key[1]),
            Long.parseLong(value[0]),
            BadRange.State.valueOf(value[1]));
      } else if (key[0].equals("block")) {
        virtualBlocks.put(Long.valueOf(key[1]), Long.valueOf(value[0]));
      }
    }
    abandonMove();
  }
}
