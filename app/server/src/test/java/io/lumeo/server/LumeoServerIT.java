package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.pools.PoolFormatOptions;
import io.lumeo.thin.volume.PoolFiles;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A served pool as other processes see it.
class LumeoServerIT extends LumeoServerTestBase {

  @Test
  void addressingServedPoolByFilesReportsItsDirectory(@TempDir Path elsewhere) throws Exception {
    var files = PoolFiles.of(elsewhere.resolve("m"), elsewhere.resolve("d"));
    var commands = List.of("volume list", "pool check", "pool dump", "volume create v 1G");
    try (var _ = LumeoServer.start(options(files, new PoolFormatOptions()))) {
      for (var command : commands) {
        assertReportsDirectory(command, files);
      }
    }
    try (var _ = start()) {
      assertReportsDirectory("volume list", PoolFiles.in(directory));
    }
    assertThat(LumeoProcess.run(named("volume list", files)).output()).contains("vol0");
  }

  private void assertReportsDirectory(String command, PoolFiles files) throws Exception {
    var outcome = LumeoProcess.run(named(command, files));
    assertThat(outcome.output())
        .as(command)
        .isEqualTo(
            "lumeo: the pool in %s and %s is served from %s; use --dir %s instead of its files%n"
                .formatted(files.metadata(), files.data(), directory, directory));
    assertThat(outcome.exitCode()).isEqualTo(7);
  }

  private static String[] named(String command, PoolFiles files) {
    return "%s --meta %s --data %s --catalog %s"
        .formatted(command, files.metadata(), files.data(), files.catalog())
        .split(" ");
  }
}
