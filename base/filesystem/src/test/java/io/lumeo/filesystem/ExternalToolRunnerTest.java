package io.lumeo.filesystem;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExternalToolRunnerTest {
  private final ExternalToolRunner tools = new ExternalToolRunner();

  @Test
  void aMissingProgramNamesItsPackage() {
    assertThatThrownBy(() -> tools.run("some", List.of("no-such-program")))
        .hasMessage("cannot run no-such-program; install the package some");
  }

  @Test
  void aProgramThatDoesNotStartIsNotCalledMissing(@TempDir Path directory) {
    var builder = new ProcessBuilder("sh").directory(directory.resolve("gone").toFile());
    assertThatThrownBy(() -> tools.start("dash", builder))
        .hasMessageStartingWith("sh was interrupted or could not start");
  }

  @Test
  void aProgramThatASignalEndsWasInterrupted() {
    assertThatThrownBy(() -> tools.run("dash", List.of("sh", "-c", "kill -TERM $$")))
        .isInstanceOf(InterruptedIOException.class);
  }

  @Test
  void anErrorShowsItsReasonInsteadOfABannerOrUsage() {
    var script =
        "printf 'resize2fs 1.47.0 (5-Feb-2023)\\nPermission denied.\\n\\nUsage: x\\n  -a\\n'; exit 1";

    assertThatThrownBy(() -> tools.runChecked("dash", List.of("sh", "-c", script)))
        .hasMessageEndingWith("failed: Permission denied");
  }
}
