package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.Repository;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the README's quick start.
@Tag("common")
@Tag("readme")
class ReadmeIT {
  @Test
  void theReadmeDoesWhatItSays(@TempDir Path scratch) throws Exception {
    var readme = Document.read(Repository.path(Path.of("README.md")));
    assertThat(readme.script()).contains("lumeo up");
    new PageRunner(scratch).run(readme);
  }
}
