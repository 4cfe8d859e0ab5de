package io.lumeo.compatibility;

import io.lumeo.testing.Launcher;
import io.lumeo.testing.Repository;
import io.lumeo.testing.Timeouts;
import io.lumeo.testing.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// A commit from which clusters are upgraded. It is built for the test, unless
/// `-Dlumeo.build.COMMIT=` names its `bin/lumeo`.
enum EarlierBuild {
  /// The last with protocol 1.0, which has only volumes.
  BEFORE_FILES("8ef5f6be"),

  /// The first published one with protocol 1.1: files, coding and S3.
  WITH_FILES("12d88388");

  private final String commit;

  EarlierBuild(String commit) {
    this.commit = commit;
  }

  /// Whether [#launcher] need not build it.
  boolean isGiven() {
    return System.getProperty(property()) != null;
  }

  /// Its `bin/lumeo`.
  ///
  /// @param folder where it may be built
  Path launcher(Path folder) throws IOException {
    if (isGiven()) {
      return Path.of(System.getProperty(property())).toAbsolutePath();
    }
    var checkout = Files.createDirectory(folder.resolve(commit));
    var archive = folder.resolve(commit + ".tar");
    Tool.named("git")
        .run("-C", Repository.path(Path.of("")), "archive", "--output", archive, commit)
        .expectSuccess();
    Tool.named("tar").run("-xf", archive, "-C", checkout).expectSuccess();
    var launcher = checkout.resolve("bin/lumeo");
    program(launcher).run("--version").expectSuccess(); // builds it
    return launcher;
  }

  static Tool program(Path launcher) {
    return Tool.of(List.of(launcher.toString()))
        .with("JAVA_HOME", System.getProperty("java.home"))
        .with(Launcher.OPTIONS_VARIABLE, Launcher.SHORT_LIVED)
        .within(Timeouts.LONG_JOB);
  }

  private String property() {
    return "lumeo.build." + commit;
  }
}
