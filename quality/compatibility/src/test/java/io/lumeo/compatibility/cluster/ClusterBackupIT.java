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

/// The manual's page about backups, on real processes with three masters.
@Nightly
@Tag("backup")
@Tag("docs")
@Tag("cli")
@Tag("service")
@Tag("metadata")
class ClusterBackupIT {
  @TempDir Path scratch;

  @Test
  void documentedExamplesWork() throws IOException, InterruptedException {
    var page =
        RepositoryPaths.root().resolve("docs/how-to").resolve(EveryCommandInTheDocsIT.BACKUP);
    new DocPageRunner(scratch).run(ExecutableDocPage.read(page));
  }
}
