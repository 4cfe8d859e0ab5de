package io.lumeo.compatibility.cluster;

import io.lumeo.compatibility.DocPageRunner;
import io.lumeo.compatibility.EveryCommandInTheDocsIT;
import io.lumeo.compatibility.ExecutableDocPage;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The manual's page about erasure coding, with real processes and curl.
@Nightly
@Tag("docs")
@Tag("cli")
@Tag("service")
@Tag("files")
@Tag("erasure")
class ClusterErasureIT {
  @Test
  void documentedExamplesWork(@TempDir Path directory) throws IOException, InterruptedException {
    var page = RepositoryPaths.path(Path.of("docs/how-to", EveryCommandInTheDocsIT.ERASURE));
    new DocPageRunner(directory).run(ExecutableDocPage.read(page));
  }
}
