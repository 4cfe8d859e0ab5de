package io.lumeo.testing.rig;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.TestTimeouts;
import java.nio.file.Path;
import java.util.List;

/// `bin/lumeo` of the checkout under test. It starts from an AOT cache, in a third of the time that
/// a JVM on the tests' class path takes.
public final class Launcher {
  /// The variable from which the launcher takes options for its JVM.
  public static final String OPTIONS_VARIABLE = "LUMEO_JAVA_OPTIONS";

  /// Options for a process that ends before the second compiler would pay, and whose passwords
  /// guard nothing.
  public static final String SHORT_LIVED = "-ea -XX:TieredStopAtLevel=1 -Dlumeo.passwordCost=4";

  private Launcher() {}

  /// Its path. The first call waits until the cache is made. Safe for use by several threads.
  public static String path() {
    return Prepared.PATH;
  }

  private static final class Prepared {
    private static final String PATH =
        RepositoryPaths.path(Path.of("bin", "lumeo")).toAbsolutePath().toString();

    static {
      ExternalTool.of(List.of(PATH))
          .with("JAVA_HOME", System.getProperty("java.home"))
          .within(TestTimeouts.LONG_JOB)
          .run("--version")
          .expectSuccess();
    }
  }
}
