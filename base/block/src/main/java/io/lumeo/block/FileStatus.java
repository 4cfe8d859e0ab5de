package io.lumeo.block;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.Objects;

/// The attributes of a file, with its numeric owner and group.
///
/// [PosixFileAttributes#owner] asks the user database for a name, and so may wait for LDAP. Use it
/// only for messages.
record FileStatus(PosixFileAttributes attributes, int uid, int gid) {
  static FileStatus read(Path file, LinkOption... options) throws IOException {
    return of(Files.readAttributes(file, PosixFileAttributes.class, options), file, options);
  }

  /// Completes attributes that may have been read through a descriptor. The JDK reports numeric IDs
  /// only for a path, so they are used only if that still leads to the same file.
  static FileStatus of(PosixFileAttributes attributes, Path file, LinkOption... options) {
    try {
      var unix = Files.readAttributes(file, "unix:fileKey,permissions,uid,gid", options);
      if (Objects.equals(unix.get("fileKey"), attributes.fileKey())
          && attributes.permissions().equals(unix.get("permissions"))
          && unix.get("uid") instanceof Integer uid
          && unix.get("gid") instanceof Integer gid) {
        return new FileStatus(attributes, uid, gid);
      }
    } catch (IOException _) {
      // It has just been renamed or deleted.
    }
    // The hash code of a principal is its ID; FileStatusTest checks that.
    return new FileStatus(attributes, attributes.owner().hashCode(), attributes.group().hashCode());
  }

  /// Asks the user database.
  String ownerName() {
    return attributes.owner().getName();
  }
}
