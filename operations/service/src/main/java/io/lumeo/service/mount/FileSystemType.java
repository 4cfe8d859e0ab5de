package io.lumeo.service.mount;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import java.util.Locale;
import java.util.stream.Stream;

/// A file system that can be created on a new volume.
public enum FileSystemType {
  EXT4("e2fsprogs"),
  XFS("xfsprogs");

  private final String debianPackage;

  FileSystemType(String debianPackage) {
    this.debianPackage = debianPackage;
  }

  /// The name that `blkid` and `mount` use.
  public String typeName() {
    return name().toLowerCase(Locale.ROOT);
  }

  @Override
  public String toString() {
    return typeName();
  }

  String debianPackage() {
    return debianPackage;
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
