package io.lumeo.testing.rig;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.TestTimeouts;
import java.nio.file.Path;
import java.util.List;

/// The last release, built from this repository's history on first use. Thread-safe.
public final class LastRelease {
  /// Its version.
  public static final String VERSION = "0.3.0";

  /// Its commit; a clone may lack the tag.
  private static final String COMMIT = "ba66bd6504b7d7959cfbec4f16a026905237fd47";

  private LastRelease() {}

  /// Returns the path of its `bin/lumeo`.
  public static String launcher() {
    return ExternalTool.of(
            List.of(RepositoryPaths.root().resolve("quality/rig/build-release").toString()))
        .with("JAVA_HOME", System.getProperty("java.home"))
        .within(TestTimeouts.LONG_JOB)
        .run(COMMIT)
        .expectSuccess()
        .stdout()
        .strip();
  }

  /// Returns its Debian package.
  public static Path debianPackage() {
    return Path.of(launcher()).resolveSibling("../lumeo.deb").normalize();
  }
}
