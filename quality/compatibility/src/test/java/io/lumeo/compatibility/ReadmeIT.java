package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.RepositoryPaths;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the README's quick start.
@Tag("common")
@Tag("readme")
class ReadmeIT {
  @Test
  void readmeExamplesWork(@TempDir Path scratch) throws Exception {
    var readme = ExecutableDocPage.read(RepositoryPaths.path(Path.of("README.md")));
    assertThat(readme.script()).contains("lumeo up");
    new DocPageRunner(scratch).run(readme);
  }
}
