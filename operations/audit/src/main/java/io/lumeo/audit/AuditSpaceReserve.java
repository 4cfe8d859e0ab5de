package io.lumeo.audit;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.lumeo.common.text.HumanFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/// Disk space reserved so that deletions and extensions can be audited on a full disk: one ballast
/// file, `audit.reserve`, on each file system involved.
///
/// Preallocating the log is not enough, because the state database and the plan journal need space
/// too. The ballast is released in small steps, since the process that filled the disk may consume
/// any free space.
///
/// Safe for use by multiple threads and processes.
public final class AuditSpaceReserve {
  private static final System.Logger LOG = System.getLogger(AuditSpaceReserve.class.getName());
  private static final String FILE = "audit.reserve";

  /// Twice what SQLite's write-ahead log grows to before it is reused.
  private static final long SIZE_BYTES = 8 << 20;

  /// With less than this available, a disk is full.
  private static final long LOW_WATER_BYTES = 1 << 20;

  /// Enough to open the state, or for a record and the journal of its plan.
  private static final long STEP_BYTES = 256 << 10;

  private static final int BLOCK_BYTES = 64 << 10;

  private final List<Path> directories;

  /// Creates the reserve of an audit log, without writing anything.
  ///
  /// @param logFile the current log file
  /// @param state the directory of the state database and the plan journal
  public AuditSpaceReserve(Path logFile, Path state) {
    this.directories =
        Stream.of(logFile.toAbsolutePath().resolveSibling(""), state.toAbsolutePath())
            .distinct()
            .toList();
  }

  /// Describes the full disk, if any.
  public Optional<String> shortage() {
    return directories.stream()
        .filter(AuditSpaceReserve::isFull)
        .findFirst()
        .map(directory ->
            ("the disk that holds %s is full (%s free; the state database and the audit log"
                    + " need %s)")
                .formatted(
                    directory,
                    HumanFormat.bytes(availableBytes(directory)),
                    HumanFormat.bytes(LOW_WATER_BYTES)));
  }

  /// Refills the reserve while the disk stays well above its low-water mark. Failures are only
  /// logged, since a disk with free space needs no reserve.
  public synchronized void refill() {
    try {
      for (var directory : onePerDisk()) {
        var missing = SIZE_BYTES - heldBytes(directory);
        var bytes = Math.min(missing, availableBytes(directory) - 2 * LOW_WATER_BYTES);
        if (bytes > 0) {
          try (var ballast = open(directory)) {
            grow(ballast, bytes);
          }
        }
      }
    } catch (IOException e) {
      LOG.log(System.Logger.Level.WARNING, "cannot reserve disk space for the audit log", e);
    }
  }

  /// Frees 256 KiB on each disk that has less, as far as the reserve lasts and is the caller's to
  /// write.
  public synchronized void release() throws IOException {
    if (shortage().isEmpty()) {
      return;
    }
    for (var directory : onePerDisk()) {
      var available = availableBytes(directory);
      if (available < STEP_BYTES && Files.isWritable(directory.resolve(FILE))) {
        try (var ballast = open(directory)) {
          // Root may use blocks that are not counted as available, which only writing shows. What
          // is available is left alone: another record may be about to use it.
          if (available == 0) {
            grow(ballast, STEP_BYTES);
          }
          ballast.truncate(Math.max(0, ballast.size() - (STEP_BYTES - available)));
          ballast.force(true); // journalling file systems reuse blocks only after a commit
        }
      }
    }
  }

  /// Whether a disk is full and less than half of its reserve is left.
  public boolean isHalfSpent() throws IOException {
    return onePerDisk().stream()
        .anyMatch(directory -> isFull(directory) && heldBytes(directory) < SIZE_BYTES / 2);
  }

  private Collection<Path> onePerDisk() throws IOException {
    var byDevice = new LinkedHashMap<Object, Path>();
    for (var directory : directories) {
      if (Files.isDirectory(directory)) {
        byDevice.putIfAbsent(Files.getAttribute(directory, "unix:dev"), directory);
      }
    }
    return byDevice.values();
  }

  private static boolean isFull(Path directory) {
    return availableBytes(directory) < LOW_WATER_BYTES;
  }

  /// A directory that is not there will be on its parent's disk. A disk without a size is never
  /// full.
  private static long availableBytes(Path directory) {
    var available = directory.toFile().getUsableSpace();
    if (available > 0 || directory.toFile().getTotalSpace() > 0) {
      return available;
    }
    var parent = directory.getParent();
    return parent != null && Files.notExists(directory) ? availableBytes(parent) : Long.MAX_VALUE;
  }

  private static long heldBytes(Path directory) {
    return directory.resolve(FILE).toFile().length();
  }

  /// For appending, so that it gets no holes when another process shortens it. One that root makes
  /// is given to the directory's owner, whose server must be able to release it.
  private static FileChannel open(Path directory) throws IOException {
    var file = directory.resolve(FILE);
    if (Files.notExists(file, NOFOLLOW_LINKS)) {
      Files.createFile(
          file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      if (Files.getAttribute(file, "unix:uid", NOFOLLOW_LINKS).equals(0)) {
        Files.setAttribute(
            file, "unix:uid", Files.getAttribute(directory, "unix:uid"), NOFOLLOW_LINKS);
      }
    }
    return FileChannel.open(file, StandardOpenOption.APPEND, NOFOLLOW_LINKS);
  }

  /// Appends as much of `bytes` as fits. Uses random data, since zeros take no space on a
  /// compressing file system.
  private static void grow(FileChannel ballast, long bytes) {
    var block = new byte[BLOCK_BYTES];
    var random = new SplittableRandom();
    try {
      for (var left = bytes; left > 0; ) {
        random.nextBytes(block);
        left -= ballast.write(ByteBuffer.wrap(block, 0, (int) Math.min(left, BLOCK_BYTES)));
      }
    } catch (IOException full) {
      LOG.log(
          System.Logger.Level.DEBUG,
          "cannot grow the reserve of disk space for the audit log any further",
          full);
    }
  }
}
