package io.lumeo.service.vm;

import io.lumeo.block.StorageException;
import java.nio.file.Path;
import java.util.Locale;

/// The format of a disk image file.
public enum ImageFormat {
  RAW,
  QCOW2;

  /// The format that a file's extension names. The content is never probed: a guest can write any
  /// header to a raw disk, and so make it refer to the files of the host.
  static ImageFormat ofExtension(Path file) throws StorageException {
    for (var format : values()) {
      if (file.toString().endsWith("." + format.driver())) {
        return format;
      }
    }
    throw new StorageException.InvalidArgument(
        "the name of %s does not end in .raw or .qcow2; specify its format with --format"
            .formatted(file));
  }

  /// The name in QEMU.
  String driver() {
    return name().toLowerCase(Locale.ROOT);
  }
}
