package io.lumeo.copies.objects;

import io.lumeo.block.StorageException;
import io.lumeo.common.DurableFiles;
import io.lumeo.copies.objects.ObjectStore.ObjectSummary;
import io.lumeo.storage.IoExceptionMapper;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Damaged;
import io.lumeo.storage.StorageSystemException.Denied;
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
import java.util.Set;
import java.util.UUID;

/// An [ObjectStore] of files that only their owner can access. The directory is created by the
/// first write, but its parent is not: that may be a disk that is not mounted.
record DirectoryObjectStore(Path root, RateLimiter limiter) implements ObjectStore {
  private static final String STAGING = "tmp/";

  /// A staged file that has not been written for this long has no writer.
  private static final Duration ABANDONED = Duration.ofHours(1);

  @Override
  public String name() {
    return root.toString();
  }

  @Override
  public int parallelUploads() {
    return limiter.parallelUploads();
  }

  @Override
  public void put(String key, byte[] content) throws StorageSystemException {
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
          limiter
              .limit(new ByteArrayInputStream(content))
              .transferTo(Channels.newOutputStream(channel));
          channel.force(true);
        }
        Files.move(staged, file, StandardCopyOption.ATOMIC_MOVE);
      } finally {
        Files.deleteIfExists(staged);
      }
      DurableFiles.syncParentDirectory(file);
    } catch (IOException e) {
      throw failure("write", key, e);
    }
  }

  @Override
  public Optional<byte[]> get(String key, int maxBytes) throws StorageSystemException {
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
      throws StorageSystemException {
    try (var channel = FileChannel.open(root.resolve(key))) {
      var content = new byte[Math.clamp(channel.size() - offset, 0, lengthBytes)];
      int length =
          Channels.newInputStream(channel.position(offset)).readNBytes(content, 0, content.length);
      return Optional.of(length == content.length ? content : Arrays.copyOf(content, length));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    } catch (IOException e) {
      throw failure("read", key, e);
    }
  }

  @Override
  public List<ObjectSummary> list(String directory) throws StorageSystemException {
    var objects = new ArrayList<ObjectSummary>();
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
              return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException error)
                throws IOException {
              return error instanceof NoSuchFileException
                  ? FileVisitResult.CONTINUE
                  : super.visitFileFailed(file, error);
            }
          });
    } catch (IOException e) {
      throw failure("list", directory, e);
    }
    return objects;
  }

  @Override
  public void delete(String key) throws StorageSystemException {
    try {
      if (Files.deleteIfExists(root.resolve(key))) {
        DurableFiles.syncParentDirectory(root.resolve(key));
      }
    } catch (IOException e) {
      throw failure("delete", key, e);
    }
  }

  @Override
  public void deleteIncompleteObjects() throws StorageSystemException {
    for (var staged : list(STAGING)) {
      if (staged.key().startsWith(STAGING + "lumeo-")
          && staged.modifiedAt().plus(ABANDONED).isBefore(Instant.now())) {
        delete(staged.key());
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
    } catch (FileAlreadyExistsException _) {
      // Another writer has created it, but may not have synced it yet.
    } catch (NoSuchFileException _) {
      throw new StorageException.NotFound(
          "directory %s does not exist; create it or mount its disk"
              .formatted(directory.getParent()));
    }
    DurableFiles.syncParentDirectory(directory);
  }

  private StorageSystemException failure(String verb, String key, IOException error) {
    var file = root.resolve(key);
    if (error instanceof AccessDeniedException) {
      return new Denied(
          "cannot %s %s: permission denied; run this as the repository's owner"
              .formatted(verb, file));
    }
    if (error instanceof FileSystemException
        && Files.isDirectory(root)
        && !Files.isWritable(root)) {
      return new Denied("cannot %s %s: its file system is read-only".formatted(verb, file));
    }
    return IoExceptionMapper.map(verb + " " + file, error);
  }
}
