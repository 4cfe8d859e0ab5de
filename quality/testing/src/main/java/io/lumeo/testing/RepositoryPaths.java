package io.lumeo.testing;

import java.nio.file.Files;
import java.nio.file.Path;

/// The checkout that the tests run from.
public final class RepositoryPaths {
  private RepositoryPaths() {}

  /// Returns the repository root given by the build, or else the nearest ancestor directory that
  /// contains the test rig.
  public static Path root() {
    String configured = System.getProperty("lumeo.root", "");
    if (!configured.isBlank() && Files.isDirectory(Path.of(configured, "quality", "rig"))) {
      return Path.of(configured);
    }
    for (var directory = Path.of("").toAbsolutePath();
        directory != null;
        directory = directory.getParent()) {
      if (Files.isDirectory(directory.resolve("quality").resolve("rig"))) {
        return directory;
      }
    }
    throw new AssertionError("the tests do not run inside the repository");
  }

  /// The file or directory at `relative` in the repository.
  public static Path path(Path relative) {
    return root().resolve(relative);
  }
}
