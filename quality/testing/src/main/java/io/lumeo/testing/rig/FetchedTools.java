package io.lumeo.testing.rig;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.TestTimeouts;
import java.nio.file.Path;
import java.util.List;

/// Runs `quality/rig/fetch-tools`. Thread-safe. A failed download fails the test.
public final class FetchedTools {
  private FetchedTools() {}

  /// Returns the path of a tool that the script knows, such as `minio`, and fetches it on first
  /// use.
  public static Path path(String name) {
    return Path.of(run(name));
  }

  /// Returns the URL of this machine's Debian mirror.
  public static String mirror() {
    return run("mirror");
  }

  private static String run(String argument) {
    var script = RepositoryPaths.root().resolve("quality/rig/fetch-tools");
    return ExternalTool.of(List.of(script.toString()))
        .within(TestTimeouts.LONG_JOB)
        .run(argument)
        .expectSuccess()
        .stdout()
        .strip();
  }
}
