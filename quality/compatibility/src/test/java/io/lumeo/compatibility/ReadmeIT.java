package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.Repository;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs every command of the README, from `lumeo up` on; those of a cluster take longer, and have a
/// test of their own.
@Tag("common")
@Tag("readme")
class ReadmeIT {
  @Test
  void theReadmeDoesWhatItSays(@TempDir Path scratch) throws Exception {
    var readme = Document.read(Repository.path(Path.of("README.md"))).section("A cluster", false);
    assertThat(readme.script()).contains("lumeo up");
    new PageRunner(scratch).run(readme);
  }
}
