package io.lumeo.service.vm;

import io.lumeo.block.StorageException;
import java.nio.file.Path;
import java.util.Locale;

/// The format of a disk image that Lumeo can export.
public enum ImageFormat {
  RAW,
  QCOW2;

  /// Returns the format that a file's extension names.
  static ImageFormat ofExtension(Path file) throws StorageException {
    for (var format : values()) {
      if (file.toString().endsWith("." + format.driver())) {
        return format;
      }
    }
    throw new StorageException.InvalidArgument(
        "the name of %s does not end in .raw or .qcow2; specify its format with --format raw or --format qcow2"
            .formatted(file));
  }

  /// The name in QEMU.
  String driver() {
    return name().toLowerCase(Locale.ROOT);
  }
}
