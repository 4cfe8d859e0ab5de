package io.lumeo.testing.rig;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.TestTimeouts;
import java.nio.file.Path;
import java.util.List;

/// The last release, built from this repository's history on first use. Thread-safe.
public final class LastRelease {
  /// Its version.
  public static final String VERSION = "0.4.0";

  /// Its commit; a clone may lack the tag.
  private static final String COMMIT = "ac2c05f2bc6494359bf035084fd7cf6b12b08999";

  private LastRelease() {}

  /// Returns the path of its `bin/lumeo`.
  public static String launcher() {
    return launcherOf(COMMIT);
  }

  /// Returns the path of `bin/lumeo` of the release that `commit` is.
  public static String launcherOf(String commit) {
    return ExternalTool.of(
            List.of(RepositoryPaths.root().resolve("quality/rig/build-release").toString()))
        .with("JAVA_HOME", System.getProperty("java.home"))
        .within(TestTimeouts.LONG_JOB)
        .run(commit)
        .expectSuccess()
        .stdout()
        .strip();
  }

  /// Returns its Debian package.
  public static Path debianPackage() {
    return Path.of(launcher()).resolveSibling("../lumeo.deb").normalize();
  }
}
