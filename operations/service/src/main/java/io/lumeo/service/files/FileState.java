package io.lumeo.service.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;

/// The attributes that tell the versions of a file apart. The change time shows an edit that has
/// kept the size and set the modification time back.
record FileState(
    DiskPath path,
    FileBrowserService.EntryType type,
    long sizeBytes,
    Instant modifiedAt,
    FileTime changedAt) {
  static FileState read(DiskPath path, Path file) throws IOException {
    var entry = FileBrowserService.entry(file);
    return new FileState(
        path,
        entry.type(),
        entry.sizeBytes(),
        entry.modifiedAt(),
        (FileTime) Files.getAttribute(file, "unix:ctime", LinkOption.NOFOLLOW_LINKS));
  }
}
