package io.lumeo.copies.objects;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.block.StorageException.Denied;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.block.WritebackPacer;
import io.lumeo.common.DurableFiles;
import io.lumeo.copies.objects.ObjectStore.ObjectSummary;
import io.lumeo.storage.content.JobMemory;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// An [ObjectStore] of files that only their owner can access. The directory is created by the
/// first write, but its parent is not: that may be a disk that is not mounted.
record DirectoryObjectStore(Path root, RateLimiter limiter, CacheDirectory cacheDirectory)
    implements ObjectStore {
  /// The JDK copies each read through a direct buffer of its size, and the volumes need that
  /// memory.
  private static final int SLICE_BYTES = 1 << 20;

  /// One pack is hashed while another is written. More would only lengthen the disk's queue.
  private static final int MAX_PARALLEL_UPLOADS = 2;

  private static final String STAGING = "tmp/";
  private static final String RESERVE = "reserved-space";
  private static final int RESERVE_UNIT_BYTES = 256 << 10;

  /// Locks are smaller, and are written at any time.
  private static final int LARGE_BYTES = 64 << 10;

  /// A staged file that has not been written for this long has no writer.
  private static final Duration ABANDONED = Duration.ofHours(1);

  @Override
  public String name() {
    return root.toString();
  }

  @Override
  public int parallelUploads() {
    return Math.min(limiter.parallelUploads(), MAX_PARALLEL_UPLOADS);
  }

  @Override
  public void put(String key, byte[] content) throws StorageException {
    try {
      var file = root.resolve(key);
      createDirectory(file.resolveSibling(""));
      createDirectory(root.resolve(STAGING));
      var staged = root.resolve(STAGING + "lumeo-" + UUID.randomUUID());
      try {
        try (var channel =
            FileChannel.open(
                staged,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(
                    PosixFilePermissions.fromString("rw-------")))) {
          write(content, channel, new WritebackPacer(staged));
          channel.force(true);
        }
        keepOwner(staged);
        Files.move(staged, file, StandardCopyOption.ATOMIC_MOVE);
      } finally {
        Files.deleteIfExists(staged);
      }
      DurableFiles.syncParentDirectory(file);
    } catch (IOException e) {
      if (isFull(e, content.length)) {
        throw new OutOfSpace(
            "cannot write %s: no space is left on its disk; free some, or forget backups and prune the repository"
                .formatted(root.resolve(key)));
      }
      throw failure("write", key, e);
    }
  }

  @Override
  public Optional<byte[]> get(String key, int maxBytes) throws StorageException {
    var content = getRange(key, 0, maxBytes + 1);
    if (content.isPresent() && content.get().length > maxBytes) {
      throw new Damaged(
          "%s is larger than the file that was written; check who else writes there"
              .formatted(root.resolve(key)));
    }
    return content;
  }

  @Override
  public Optional<byte[]> getRange(String key, long offset, int lengthBytes)
      throws StorageException {
    try (var channel = FileChannel.open(root.resolve(key))) {
      int size = Math.clamp(channel.size() - offset, 0, lengthBytes);
      byte[] content;
      try (var _ = JobMemory.reserve(size, root.resolve(key).toString())) {
        content = new byte[size];
      }
      var in = Channels.newInputStream(channel.position(offset));
      int length = 0;
      for (int count = 1; length < size && count > 0; length += count) {
        count = in.readNBytes(content, length, Math.min(SLICE_BYTES, size - length));
      }
      return Optional.of(length == content.length ? content : Arrays.copyOf(content, length));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    } catch (IOException e) {
      throw failure("read", key, e);
    }
  }

  @Override
  public List<ObjectSummary> list(String directory) throws StorageException {
    var objects = new ArrayList<ObjectSummary>();
    var isTooLarge = new AtomicBoolean();
    try {
      Files.walkFileTree(
          root.resolve(directory),
          Set.of(FileVisitOption.FOLLOW_LINKS),
          Integer.MAX_VALUE,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
              objects.add(
                  new ObjectSummary(
                      root.relativize(file).toString(),
                      attributes.size(),
                      attributes.lastModifiedTime().toInstant()));
              isTooLarge.set(!JobMemory.hasCapacity(0));
              return isTooLarge.get() ? FileVisitResult.TERMINATE : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException error)
                throws IOException {
              if (error instanceof NoSuchFileException) {
                return FileVisitResult.CONTINUE;
              }
              if (error instanceof AccessDeniedException || file.equals(root.resolve(directory))) {
                throw error;
              }
              // One bad inode must not hide the other files. Reading this one reports the error.
              objects.add(new ObjectSummary(root.relativize(file).toString(), 0, Instant.now()));
              return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult postVisitDirectory(Path visited, @Nullable IOException error)
                throws IOException {
              return error == null ? FileVisitResult.CONTINUE : visitFileFailed(visited, error);
            }
          });
    } catch (IOException e) {
      throw failure("list", directory, e);
    }
    if (isTooLarge.get()) {
      throw JobMemory.exceeded("the listing of " + root.resolve(directory));
    }
    return objects;
  }

  @Override
  public void delete(String key) throws StorageException {
    try {
      if (Files.deleteIfExists(root.resolve(key))) {
        DurableFiles.syncParentDirectory(root.resolve(key));
      }
    } catch (IOException e) {
      throw failure("delete", key, e);
    }
  }

  @Override
  public void deleteIncompleteObjects() throws StorageException {
    for (var staged : list(STAGING)) {
      if (staged.key().startsWith(STAGING + "lumeo-")
          && (staged.sizeBytes() > LARGE_BYTES
              || staged.modifiedAt().plus(ABANDONED).isBefore(Instant.now()))) {
        delete(staged.key());
      }
    }
  }

  /// The content is random, or a file system could compress it.
  @Override
  public void reserve(long bytes) throws StorageException {
    long wanted = bytes - bytes % RESERVE_UNIT_BYTES;
    if (wanted == 0) {
      delete(RESERVE);
      return;
    }
    var file = root.resolve(RESERVE);
    if (file.toFile().length() >= wanted
        || root.toFile().getUsableSpace() < wanted + RESERVE_UNIT_BYTES) {
      return;
    }
    var content = new byte[Math.toIntExact(wanted)];
    ThreadLocalRandom.current().nextBytes(content);
    try {
      new DirectoryObjectStore(root, RateLimiter.unlimited(), cacheDirectory).put(RESERVE, content);
    } catch (OutOfSpace _) {
      // The earlier reserve remains, and the next backup or prune tries again.
    }
  }

  @Override
  public OptionalLong freeBytes() throws StorageException {
    try {
      return OptionalLong.of(Files.getFileStore(root).getUsableSpace());
    } catch (IOException e) {
      throw failure("read", "", e);
    }
  }

  /// The repository may be on a disk that also has volumes.
  private void write(byte[] content, FileChannel channel, WritebackPacer pacer) throws IOException {
    var out = Channels.newOutputStream(channel);
    for (int at = 0; at < content.length; at += SLICE_BYTES) {
      var slice = limiter.limit(new ByteArrayInputStream(content, at, SLICE_BYTES));
      pacer.onWritten(slice.transferTo(out));
    }
  }

  /// A full network file system may report another error.
  private boolean isFull(IOException error, int neededBytes) {
    return StorageException.OutOfSpace.isReportedBy(error)
        || (Files.isWritable(root)
            && root.toFile().getTotalSpace() > 0
            && root.toFile().getUsableSpace() <= neededBytes);
  }

  /// A server that owns the repository must be able to read what root's commands write.
  private void keepOwner(Path created) throws IOException {
    if (TrustedDirectory.callerIsRoot()
        && !Files.getOwner(root).equals(Files.getOwner(created, LinkOption.NOFOLLOW_LINKS))) {
      try (var parent = TrustedDirectory.openParentOf(created)) {
        parent.chownToOwner(String.valueOf(created.getFileName()));
      }
    }
  }

  private void createDirectory(Path directory) throws IOException {
    if (Files.isDirectory(directory)) {
      return;
    }
    if (!directory.equals(root)) {
      createDirectory(directory.resolveSibling(""));
    }
    try {
      Files.createDirectory(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      keepOwner(directory);
    } catch (FileAlreadyExistsException _) {
      // Another writer has created it, but may not have synced it yet.
    } catch (NoSuchFileException _) {
      throw new StorageException.NotFound(
          "directory %s does not exist; create it or mount its disk"
              .formatted(directory.getParent()));
    }
    DurableFiles.syncParentDirectory(directory);
  }

  private StorageException failure(String verb, String key, IOException error) {
    var file = root.resolve(key);
    if (Thread.currentThread().isInterrupted()) {
      return new Cancelled("cannot %s %s: interrupted".formatted(verb, file));
    }
    if (error instanceof AccessDeniedException) {
      return new Denied(
          "cannot %s %s: permission denied; run this as the repository's owner"
              .formatted(verb, file));
    }
    if (error instanceof FileSystemException
        && !verb.equals("read")
        && Files.isDirectory(root)
        && !Files.isWritable(root)) {
      return new Denied("cannot %s %s: its file system is read-only".formatted(verb, file));
    }
    return StorageException.from(verb + " " + file, error);
  }
}
