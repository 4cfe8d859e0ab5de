package io.lumeo.compatibility;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.rig.Launcher;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// `lumeo` for tests that would spend most of their time starting JVMs. It is
/// `quality/rig/reuse-jvm`, except in the nightly check. Tests of the launcher, or of what the end
/// of a process does, use [Launcher].
public final class ScriptLauncher {
  private ScriptLauncher() {}

  /// Returns the program, which must be called through a link.
  public static Path target() {
    var launcher = Path.of(Launcher.path());
    return Boolean.getBoolean("nightly")
        ? launcher
        : RepositoryPaths.path(Path.of("quality/rig/reuse-jvm")).toAbsolutePath();
  }

  /// Returns a link named `lumeo` below a test's directory. Its JVMs exit when that is deleted.
  public static Path in(Path scratch) {
    var link = scratch.resolve("script-launcher/lumeo");
    try {
      if (Files.notExists(link)) {
        Files.createDirectories(link.getParent());
        Files.createSymbolicLink(link, target());
      }
      return link;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Returns a link whose JVMs exit with this one.
  static Path untilExit() {
    try {
      var directory = Files.createTempDirectory("lumeo-jvms-");
      Runtime.getRuntime()
          .addShutdownHook(new Thread(() -> ExternalTool.named("rm").run("-rf", directory)));
      return in(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Returns the start of a `PATH` with [that link][#in] and the launcher's other programs.
  public static String searchPath(Path scratch) {
    return in(scratch).getParent() + ":" + Path.of(Launcher.path()).getParent();
  }
}
