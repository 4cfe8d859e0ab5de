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

  /// A short process gains nothing from C2 or from compiling ahead. Verifying its bytecode takes a
  /// tenth of its time, and the tests' own JVMs have done that.
  private static final String QUICK_START =
      "-XX:TieredStopAtLevel=1 -XX:-AOTReplayTraining -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote";

  /// JVM options for a short-lived process that needs no strong password hashing.
  public static final String SHORT_LIVED =
      QUICK_START + " -ea -XX:+UseTransparentHugePages -Dlumeo.passwordCost=4 -Dlumeo.scryptCost=4";

  /// JVM options in a [UserModeLinuxGuest], in which the first touch of each page is slow.
  public static final String IN_GUEST = QUICK_START + " -Xmn8m";

  private Launcher() {}

  /// Returns the launcher path. The first call waits for the AOT cache to be created. Thread-safe.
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
