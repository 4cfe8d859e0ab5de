package io.lumeo.service.vm;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The kinds of files that a disk can be imported from.
enum ImportFileType {
  REGULAR_FILE,
  BLOCK_DEVICE,
  PIPE;

  /// The name of standard input.
  static final Path STANDARD_INPUT = Path.of("-");

  // From inode(7).
  private static final int S_IFMT = 0170000;
  private static final int S_IFREG = 0100000;
  private static final int S_IFBLK = 0060000;
  private static final int S_IFIFO = 0010000;
  private static final int S_IFCHR = 0020000;

  /// Returns the type of a readable file. Standard input is a pipe, wherever it comes from.
  static ImportFileType of(Path file) throws IOException {
    if (file.equals(STANDARD_INPUT)) {
      if (typeBits(Path.of("/proc/self/fd/0")) == S_IFCHR) {
        throw new StorageException.InvalidArgument(
            "standard input is a terminal or another character device; pipe the disk into this command");
      }
      return PIPE;
    }
    return switch (Files.isReadable(file) ? typeBits(file) : 0) {
      case S_IFREG -> REGULAR_FILE;
      case S_IFBLK -> BLOCK_DEVICE;
      case S_IFIFO -> PIPE;
      default ->
          throw new StorageException.NotFound(
              "%s is not a readable file, block device or pipe; check its permissions, and the path, which follows the volume's name"
                  .formatted(file));
    };
  }

  private static int typeBits(Path file) throws IOException {
    return (int) Files.getAttribute(file, "unix:mode") & S_IFMT;
  }
}
