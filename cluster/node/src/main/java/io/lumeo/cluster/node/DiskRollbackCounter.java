package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.store.JournaledExtentStore;
import io.lumeo.problem.RemedyAction;
import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// A monotonic counter that detects a disk restored from an older copy. It is stored on the disk,
/// in the data directory and on [the masters][DiskRollbackGuard].
///
/// The disk's value is made durable first, so neither a crash nor a full disk can leave it behind.
/// A missing or corrupt file is ignored. Not thread-safe.
final class DiskRollbackCounter implements Closeable {
  private static final System.Logger LOG = System.getLogger(DiskRollbackCounter.class.getName());

  private static final String COUNTER_FILE = "store.counter";

  /// Followed by the disk ID, since names and directories can be swapped in the configuration.
  private static final String MIRROR_PREFIX = "disk-counter.";

  /// Large enough that the restarts and flushes of an old copy never reach the masters' value
  /// before it contacts them.
  private static final long STEP_FOR_MASTERS = 1 << 24;

  private record CounterValue(long id, long value) {
    private static final int CHECKED_BYTES = 2 * Long.BYTES;
    private static final int BYTES = CHECKED_BYTES + Integer.BYTES;

    static Optional<CounterValue> read(Path file) throws IOException {
      if (!Files.isRegularFile(file) || Files.size(file) < BYTES) {
        return Optional.empty();
      }
      try (var in = Files.newInputStream(file)) {
        var bytes = ByteBuffer.wrap(in.readNBytes(BYTES));
        var count = new CounterValue(bytes.getLong(), bytes.getLong());
        return bytes.getInt() == checksum(bytes) ? Optional.of(count) : Optional.empty();
      }
    }

    /// Writes in place, which needs no free space.
    void write(RandomAccessFile file) throws IOException {
      var bytes = ByteBuffer.allocate(BYTES);
      bytes.putLong(id).putLong(value);
      file.seek(0);
      bytes.putInt(checksum(bytes));
      file.write(bytes.array());
      file.getFD().sync();
    }

    private static int checksum(ByteBuffer bytes) {
      var crc = new CRC32C();
      crc.update(bytes.slice(0, CHECKED_BYTES));
      return (int) crc.getValue();
    }
  }

  private final Path directory;
  private final Path mirrorFile;
  private CounterValue count;
  private final boolean isNew;
  private long durable;

  /// The highest value that the masters can have for this disk, unless it was rolled back.
  private long lastReported;

  private boolean rolledBack;
  private boolean failing;

  /// Kept open, so that an unmounted disk's mount point is never written instead.
  private @Nullable RandomAccessFile onDisk;

  private DiskRollbackCounter(Path directory, Path mirrorFile, CounterValue count) {
    this.directory = directory;
    this.mirrorFile = mirrorFile;
    this.count = count;
    isNew = count.value() == 0;
    durable = count.value();
    lastReported = count.value();
  }

  /// Reads the counter of a disk whose store is closed.
  ///
  /// @throws StorageException.Damaged if the store was rolled back. Nothing is changed, because the
  ///   other datanodes may have been rolled back too
  static DiskRollbackCounter check(Path dataDirectory, Path directory) throws IOException {
    if (isBehind(dataDirectory, directory)) {
      if (JournaledExtentStore.exists(directory)) {
        throw new StorageException.Damaged(
            "%s was rolled back to an earlier state and may contain stale data"
                .formatted(directory),
            RemedyAction.RESOLVE_DISKS
                .of()
                .withInstruction(
                    "stop the datanode and run '{command}' if other"
                        + " datanodes have the same data, or replace --set-aside by --accept if they do not"));
      }
      catchUp(dataDirectory, directory);
    }
    var own =
        CounterValue.read(directory.resolve(COUNTER_FILE))
            .orElseGet(() -> new CounterValue(new SecureRandom().nextLong(Long.MAX_VALUE), 0));
    return new DiskRollbackCounter(directory, mirrorFile(dataDirectory, own), own);
  }

  /// Whether the data directory has a higher value than the closed disk.
  static boolean isBehind(Path dataDirectory, Path directory) throws IOException {
    return later(dataDirectory, directory).isPresent();
  }

  /// Marks a closed disk as current, regardless of its content.
  static void catchUp(Path dataDirectory, Path directory) throws IOException {
    var later = later(dataDirectory, directory);
    if (later.isPresent()) {
      try (var file = open(directory.resolve(COUNTER_FILE))) {
        later.get().write(file);
      }
    }
  }

  private static Optional<CounterValue> later(Path dataDirectory, Path directory)
      throws IOException {
    var own = CounterValue.read(directory.resolve(COUNTER_FILE)).orElse(null);
    return own == null
        ? Optional.empty()
        : CounterValue.read(mirrorFile(dataDirectory, own))
            .filter(known -> known.value() > own.value());
  }

  private static Path mirrorFile(Path dataDirectory, CounterValue of) {
    return dataDirectory.resolve(MIRROR_PREFIX + of.id());
  }

  /// Marks a closed disk as [new][#isNew]. Only for disks unknown to the masters.
  static void reset(Path directory) throws IOException {
    Files.delete(directory.resolve(COUNTER_FILE));
  }

  long id() {
    return count.id();
  }

  /// Whether the disk had no counter, so that no higher value can exist.
  boolean isNew() {
    return isNew;
  }

  /// Compares the counter with the masters' value. If it is behind, the next [#check] rejects the
  /// disk.
  ///
  /// @param changed whether the disk may have changed since the last call
  /// @return the value for the masters to store; empty if the disk was rolled back
  OptionalLong compare(long known, boolean changed) throws IOException {
    if (known > lastReported) {
      rolledBack = true;
      try (var file = open(mirrorFile)) {
        new CounterValue(count.id(), Math.max(known, count.value() + 1)).write(file);
      }
      return OptionalLong.empty();
    }
    if (changed || failing) {
      increment(STEP_FOR_MASTERS);
    }
    lastReported = durable;
    return OptionalLong.of(lastReported);
  }

  /// Returns a value that makes the disk count as rolled back once the masters store it.
  long unreachedValue() {
    return count.value() + STEP_FOR_MASTERS;
  }

  /// Invalidates all earlier copies of the disk. A failure is only logged, because a full file
  /// system must still serve its replicas.
  void increment() {
    increment(1);
  }

  private void increment(long step) {
    if (rolledBack) {
      return;
    }
    count = new CounterValue(count.id(), count.value() + step);
    try {
      if (onDisk == null) {
        onDisk = open(directory.resolve(COUNTER_FILE));
      }
      count.write(onDisk);
      durable = count.value();
      try (var file = open(mirrorFile)) {
        count.write(file);
      }
      failing = false;
    } catch (IOException e) {
      if (!failing) {
        LOG.log(
            Level.WARNING,
            "cannot update the counter that detects whether {0} was restored to an older"
                + " state: {1}",
            directory,
            e);
      }
      failing = true;
    }
  }

  private static RandomAccessFile open(Path file) throws IOException {
    return new RandomAccessFile(file.toFile(), "rw");
  }

  @Override
  public void close() throws IOException {
    if (onDisk != null) {
      onDisk.close();
    }
  }
}
