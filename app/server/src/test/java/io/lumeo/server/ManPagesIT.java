package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/// The man pages are valid input for groff.
class ManPagesIT {
  private static final Path DIRECTORY =
      Path.of(System.getProperty("lumeo.root"), "packaging", "man").toAbsolutePath();

  @Test
  void groffReportsNoWarnings() throws IOException, InterruptedException {
    try (var all = Files.list(DIRECTORY)) {
      for (var file : all.sorted().toList()) {
        var groff =
            new ProcessBuilder("groff", "-man", "-Tutf8", "-Kutf8", "-ww", "-z", file.toString())
                .redirectErrorStream(true)
                .start();
        var said = new String(groff.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(groff.waitFor()).isZero();
        assertThat(said).as(file.toString()).isEmpty();
      }
    }
  }
}
