package io.lumeo.service.move;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.ConfigurationDirectory;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.storage.iostat.JobIoMeter;
import io.lumeo.storage.plan.StateFingerprint;
import io.lumeo.thin.disk.MirrorTarget;
import io.lumeo.thin.disk.MirrorTarget.Deadline;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.PoolMove;
import io.lumeo.thin.volume.PoolMoveRecord;
import io.lumeo.thin.volume.ThinVolumeManager;
import io.lumeo.thin.volume.VolumeCatalog;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Moves a pool's whole directory, in the process that has the pool open: the pool by a [PoolMove],
/// and then its configuration, state and keys. Closing it before [#commit] deletes the copy. Not
/// thread-safe.
public final class PoolDirectoryMove implements Closeable {
  private static final System.Logger LOG = System.getLogger(PoolDirectoryMove.class.getName());
  private static final String LOST_AND_FOUND = "lost+found";

  private final PoolMoveRecord record;
  private final PoolMove pool;
  private final String poolUuid;

  /// A request to move a pool.
  ///
  /// @param directory absolute; new or empty
  /// @param readBytesPerSecond null for no limit
  public record PoolMoveRequest(String directory, @Nullable Long readBytesPerSecond) {}

  /// A complete copy of a pool's blocks.
  ///
  /// @param needsCheck whether parts of the metadata were unreadable
  public record CopiedPool(long copiedBytes, boolean needsCheck) {}

  /// Prepares a move, and removes what an interrupted one has left in the target.
  ///
  /// @throws IOException if the pool cannot move there
  public PoolDirectoryMove(ThinVolumeManager volumes, Path source, Path target) throws IOException {
    if (!volumes.files().equals(PoolFiles.in(source))) {
      throw new StorageException.Unsupported(
          "the pool's files are not in its directory %s; move their devices instead, such as with pvmove"
              .formatted(source));
    }
    var realTarget =
        new MirrorTarget(target, MirrorTarget.Ticker.SYSTEM)
            .query(Deadline.BULK, () -> ownedRealPath(target));
    record = new PoolMoveRecord(UUID.randomUUID().toString(), ownedRealPath(source), realTarget);
    pool = new PoolMove(volumes, record);
    poolUuid = volumes.uuid().toString();
    onTarget(() -> checkTarget(record.source(), record.target()));
    requireReadable(otherFiles(record.source()));
    onTarget(this::copyPermissions);
    deleteCopy();
  }

  /// The real path of the new directory.
  public Path target() {
    return record.target();
  }

  /// Copies the pool's blocks. The copy stays current afterwards.
  ///
  /// @throws IOException if the limit is too low, or if the copy fails or is canceled
  public CopiedPool copy(@Nullable Long bytesPerSecond, ProgressMonitor progress)
      throws IOException {
    var limiter = bytesPerSecond == null ? RateLimiter.unlimited() : RateLimiter.of(bytesPerSecond);
    var charged = new AtomicLong();
    try (var io = JobIoMeter.start(poolUuid, "move", target().toString())) {
      pool.copy((done, total) -> {
        progress.report("move the pool", done, total);
        long bytes = done - charged.getAndSet(done);
        io.addRead(bytes);
        try {
          limiter.acquire((int) bytes);
          return !progress.isCancelled();
        } catch (InterruptedIOException _) {
          return false; // the copy reports that it was stopped
        }
      });
    }
    return new CopiedPool(pool.copiedBytes(), pool.hasUnreadableMetadata());
  }

  /// Copies the other files, which nothing may write meanwhile.
  ///
  /// @throws IOException if one cannot be copied
  public void copyFiles() throws IOException {
    var source = record.source();
    for (var file : otherFiles(source)) {
      onTarget(() -> copyFile(file, target().resolve(source.relativize(file))));
    }
    onTarget(this::updatePaths);
  }

  private static void copyFile(Path file, Path copy) throws IOException {
    Files.copy(file, copy, StandardCopyOption.COPY_ATTRIBUTES, LinkOption.NOFOLLOW_LINKS);
    if (Files.isRegularFile(copy, LinkOption.NOFOLLOW_LINKS)) {
      try (var channel = FileChannel.open(copy)) {
        channel.force(true);
      }
    }
    VolumeCatalog.syncDirectory(copy);
  }

  private void updatePaths() throws IOException {
    var source = record.source();
    var configuration = target().resolve(PoolConfigFiles.FILE);
    var sources = PoolConfigFiles.afterMove(new ConfigurationFile(configuration), source, target());
    if (sources.isPresent()) {
      new ConfigurationDirectory(configuration).replace(sources.get());
    }
    if (Files.isDirectory(source.resolve(PoolConfigFiles.STATE))) {
      StateFingerprint.recordMove(
          source.resolve(PoolConfigFiles.STATE), target().resolve(PoolConfigFiles.STATE));
    }
  }

  /// Switches to the new directory, after [#copy] and [#copyFiles].
  ///
  /// @throws IOException if the pool stays where it was
  public void commit() throws IOException {

    pool.commit();
  }

  /// Lets running guests reconnect through the old path of the socket, while the old disk is there.
  public static void redirectSocket(Path old, Path socket) {
    try {
      Files.deleteIfExists(old);
      Files.createSymbolicLink(old, socket);
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "clients cannot reconnect through {0}: {1}",
          old,
          e.getMessage());
    }
  }

  @Override
  public void close() throws IOException {
    pool.close();
    // The next move deletes what stays on a target that does not answer.
    if (!pool.isCommitted() && !pool.target().isUnresponsive()) {
      deleteCopy();
    }
  }

  private void onTarget(MirrorTarget.TargetAction action) throws IOException {
    pool.target().run(Deadline.BULK, action);
  }

  private static Path ownedRealPath(Path path) throws IOException {
    try (var directory = TrustedDirectory.openOrCreate(path)) {
      directory.requireOwnedByCaller();
    }
    return path.toRealPath();
  }

  /// Checks two real paths. The target need not exist.
  ///
  /// @return whether the target has an abandoned copy of the pool
  static boolean checkTarget(Path source, Path target) throws IOException {
    if (target.startsWith(source) || source.startsWith(target)) {
      throw new StorageException.InvalidArgument(
          "cannot move the pool from %s to %s, because one contains the other; choose another directory"
              .formatted(source, target));
    }
    if (Files.notExists(target)) {
      return false;
    }
    if (PoolMoveRecord.in(target)
        .filter(move ->
            move.source().equals(source) && move.target().equals(target) && !move.isCommitted())
        .isPresent()) {
      return true;
    }
    try (var entries = Files.list(target)) {
      if (entries.anyMatch(entry -> !entry.endsWith(LOST_AND_FOUND))) {
        throw new StorageException.AlreadyExists(
            "%s is not empty; choose a new directory".formatted(target));
      }
    }
    return false;
  }

  /// What [#copyFiles] copies, parents first.
  static List<Path> otherFiles(Path directory) throws IOException {
    var pool = PoolFiles.in(directory);
    var skipped =
        Set.of(
            pool.metadata(),
            pool.data(),
            pool.catalog(),
            pool.checksums(),
            pool.errorLog(),
            pool.mappingLog(),
            directory.resolve(PoolMoveRecord.FILE),
            directory.resolve(LOST_AND_FOUND));
    var files = new ArrayList<Path>();
    for (var entry : entries(directory)) {
      if (!skipped.contains(entry)) {
        collect(entry, Files.getAttribute(directory, "unix:dev"), files);
      }
    }
    return files;
  }

  private static void collect(Path path, Object device, List<Path> files) throws IOException {
    if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
      if (!Files.getAttribute(path, "unix:dev").equals(device)) {
        throw new StorageException.Busy(
            "%s is a mount point in the pool's directory; mount it elsewhere first"
                .formatted(path));
      }
      files.add(path);
      for (var entry : entries(path)) {
        collect(entry, device, files);
      }
    } else if (Files.isSymbolicLink(path) || Files.isRegularFile(path)) {
      files.add(path);
    }
  }

  private static List<Path> entries(Path directory) throws IOException {
    try (var entries = Files.list(directory)) {
      return entries.toList();
    }
  }

  /// Otherwise one bad file would fail the move after hours of copying.
  private static void requireReadable(List<Path> files) throws StorageException {
    for (var file : files) {
      try (var content =
          Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS) && !mayBeLocked(file)
              ? Files.newInputStream(file)
              : InputStream.nullInputStream()) {
        content.transferTo(OutputStream.nullOutputStream());
      } catch (NoSuchFileException _) {
        // It was temporary.
      } catch (IOException e) {
        throw new StorageException.Damaged(
            "cannot read %s (%s); move it out of the pool's directory, and try again"
                .formatted(file, e.getMessage()),
            e);
      }
    }
  }

  /// Closing such a file would drop this process's POSIX locks on it, and another process could
  /// then corrupt the state database. A file that it may not read has none.
  private static boolean mayBeLocked(Path file) {
    var name = String.valueOf(file.getFileName());
    return (name.endsWith(".lock") || name.endsWith(".db") || name.endsWith(".db-shm"))
        && Files.isReadable(file);
  }

  /// They decide who reaches the socket. Another group must not get the old one's access.
  private void copyPermissions() throws IOException {
    var old = Files.readAttributes(record.source(), PosixFileAttributes.class);
    var permissions = new HashSet<>(old.permissions());
    permissions.remove(PosixFilePermission.OTHERS_WRITE);
    var view =
        Files.getFileAttributeView(
            target(), PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
    try {
      view.setGroup(old.group());
    } catch (FileSystemException notAMember) {
      permissions.removeAll(PosixFilePermissions.fromString("---rwx---"));
    }
    view.setPermissions(permissions);
    VolumeCatalog.syncDirectory(target());
  }

  /// Keeps what somebody else has put into the target: whatever the source has no namesake of.
  private void deleteCopy() throws IOException {
    for (var file : pool.target().query(Deadline.BULK, () -> otherFiles(target())).reversed()) {
      var name = target().relativize(file);
      boolean isOurs =
          name.startsWith(PoolConfigFiles.STATE)
              || Files.exists(record.source().resolve(name), LinkOption.NOFOLLOW_LINKS);
      onTarget(() -> {
        if (isOurs
            && (!Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS) || entries(file).isEmpty())) {
          Files.delete(file);
        }
      });
    }

    for (var file : PoolMove.filesOf(record)) {
      onTarget(() -> Files.deleteIfExists(file));
    }
  }
}
