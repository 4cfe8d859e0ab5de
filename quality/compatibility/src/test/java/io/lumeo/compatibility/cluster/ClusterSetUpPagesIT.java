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

/// Runs the pages on installing a cluster node by node, and on using one. Each starts a cluster of
/// real processes, as [ClusterTutorialIT] does in every check.
@Nightly
@Tag("node")
@Tag("docs")
public class ClusterSetUpPagesIT {
  public static final List<String> PAGES =
      List.of("how-to/cluster-install.md", "how-to/cluster.md");

  @ParameterizedTest
  @FieldSource("PAGES")
  void documentedExamplesWork(String page, @TempDir Path scratch)
      throws IOException, InterruptedException {
    new DocPageRunner(scratch)
        .run(ExecutableDocPage.read(RepositoryPaths.path(Path.of("docs", page))));
  }
}
