package io.lumeo.compatibility.cluster;

import io.lumeo.compatibility.DocPageRunner;
import io.lumeo.compatibility.ExecutableDocPage;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/// Runs the pages on the node API (using the real `pprof`), on daily maintenance and on changing
/// addresses. Each starts nine processes.
@Nightly
@Tag("api")
@Tag("docs")
public class ClusterMaintenanceDocsIT {
  public static final List<String> PAGES =
      List.of(
          "reference/cluster-api.md",
          "how-to/cluster-maintenance.md",
          "how-to/cluster-addresses.md");

  @ParameterizedTest
  @FieldSource("PAGES")
  void documentedExamplesWork(String page, @TempDir Path scratch)
      throws IOException, InterruptedException {
    new DocPageRunner(scratch)
        .run(ExecutableDocPage.read(RepositoryPaths.path(Path.of("docs", page))));
  }
}
