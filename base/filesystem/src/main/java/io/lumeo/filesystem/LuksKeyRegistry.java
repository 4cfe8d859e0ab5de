package io.lumeo.filesystem;

import io.lumeo.common.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Remembers which key files of this host have opened a LUKS header, as links in a directory for
/// each header's UUID.
///
/// A path gets here only from the administrator, never from a volume or its server. See
/// `docs/design/encryption.md`.
public record LuksKeyRegistry(Path root) {
  /// The registry of root. Other users have none.
  public static final LuksKeyRegistry SYSTEM = new LuksKeyRegistry(Path.of("/var/lib/lumeo-keys"));

  private static final System.Logger LOG = System.getLogger(LuksKeyRegistry.class.getName());

  /// Records a key file. A failure is only logged, so that a volume can be mounted while the root
  /// file system is full or read-only.
  public void remember(LuksHeader header, Path keyFile) {
    try {
      var directory =
          Files.createDirectories(
              directory(header),
              PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      var link = directory.resolve(Sha256.hex(keyFile.toString()));
      if (!Files.isSymbolicLink(link)) {
        Files.createSymbolicLink(link, keyFile);
      }
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot record the key file {0} in {1}: {2}",
          keyFile,
          root,
          e.getMessage());
    }
  }

  /// The recorded key files that still exist. Earlier ones open older snapshots.
  public List<Path> find(LuksHeader header) throws IOException {
    return findAll(header).stream().filter(key -> key.toFile().length() > 0).toList();
  }

  /// As [#find], including the files that no longer exist.
  public List<Path> findAll(LuksHeader header) throws IOException {
    var keys = new ArrayList<Path>();
    if (Files.isDirectory(directory(header))) {
      try (var links = Files.list(directory(header))) {
        for (var link : links.sorted().toList()) {
          keys.add(Files.readSymbolicLink(link));
        }
      }
    }
    return keys;
  }

  private Path directory(LuksHeader header) {
    return root.resolve(Objects.requireNonNull(header.uuid()).toString());
  }
}
