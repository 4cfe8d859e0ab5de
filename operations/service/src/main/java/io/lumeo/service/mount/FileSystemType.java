package io.lumeo.service.mount;

import java.util.List;
import java.util.Locale;

/// A file system that can be created on a new volume.
public enum FileSystemType {
  EXT4("e2fsprogs"),
  XFS("xfsprogs");

  private final String debianPackage;

  FileSystemType(String debianPackage) {
    this.debianPackage = debianPackage;
  }

  /// The name that `blkid` and `mount` use.
  String typeName() {
    return name().toLowerCase(Locale.ROOT);
  }

  @Override
  public String toString() {
    return typeName();
  }

  String debianPackage() {
    return debianPackage;
  }

  /// The command that creates the file system on `device`.
  List<String> mkfsCommand(String device) {
    return List.of("mkfs." + typeName(), "-q", device);
  }
}
