package io.lumeo.service.files;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HexFormat;
import java.util.Optional;

/// Resolves paths in a file system whose writer is untrusted, so that none leads through a symbolic
/// link or `..`. The mount is read-only, so nothing can change after these checks.
final class UntrustedPaths {
  private UntrustedPaths() {}

  /// Returns the file at a path.
  ///
  /// @throws StorageException.NotFound if there is none
  static Path resolve(Path root, String path) throws IOException {
    return find(root, path)
        .orElseThrow(() ->
            new StorageException.NotFound(
                "%s does not exist in the volume; specify the path from the root of its file system"
                    .formatted(HumanFormat.sanitize(path))));
  }

  /// Returns the file at a path, if there is one. An I/O error does not count as its absence.
  ///
  /// @throws StorageException.InvalidArgument if the path leads through a link or `..`
  static Optional<Path> find(Path root, String path) throws IOException {
    var current = root;
    var attributes = attributes(root);
    for (var part : path.split("/", -1)) {
      if (part.equals("..") || part.indexOf(0) >= 0 || attributes.isSymbolicLink()) {
        throw new StorageException.InvalidArgument(
            "the path %s is invalid, or leads through '..' or a symbolic link; specify the real path"
                .formatted(HumanFormat.sanitize(path)));
      }
      if (!part.isEmpty() && !part.equals(".")) {
        if (!attributes.isDirectory()) {
          return Optional.empty();
        }
        current = current.resolve(toFileName(part));
        try {
          attributes = attributes(current);
        } catch (NoSuchFileException _) {
          return Optional.empty();
        }
      }
    }
    return Optional.of(current);
  }

  private static BasicFileAttributes attributes(Path file) throws IOException {
    return Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
  }

  /// Names are UTF-8 even if this process runs in the C locale, where only a URI can carry their
  /// bytes.
  private static Path toFileName(String name) {
    var escaped = HexFormat.of().withPrefix("%").formatHex(name.getBytes(StandardCharsets.UTF_8));
    return Path.of(URI.create("file:///" + escaped)).getName(0);
  }
}
