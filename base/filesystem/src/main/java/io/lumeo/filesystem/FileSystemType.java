package io.lumeo.filesystem;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A file system that can be created on a new volume.
public enum FileSystemType {
  EXT4(2L << 20),
  XFS(300L << 20);

  private final long minimumBytes;

  FileSystemType(long minimumBytes) {
    this.minimumBytes = minimumBytes;
  }

  /// The name that `blkid` and `mount` use.
  public String typeName() {
    return name().toLowerCase(Locale.ROOT);
  }

  @Override
  public String toString() {
    return typeName();
  }

  /// The smallest device on which it can be created with a journal.
  public long minimumBytes() {
    return minimumBytes;
  }

  /// As [#named], but ext4 for a null or empty name.
  ///
  /// @throws StorageException.InvalidArgument if it is not supported
  public static FileSystemType namedOrDefault(@Nullable String name) throws StorageException {
    return name == null || name.isEmpty() ? EXT4 : named(name);
  }

  /// Looks up a type by its [#typeName].
  ///
  /// @throws StorageException.InvalidArgument if it is not supported
  public static FileSystemType named(String name) throws StorageException {
    return Stream.of(values())
        .filter(type -> type.typeName().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new StorageException.InvalidArgument(
                "file system '%s' is not supported; use ext4 or xfs"
                    .formatted(HumanFormat.sanitize(name))));
  }
}
