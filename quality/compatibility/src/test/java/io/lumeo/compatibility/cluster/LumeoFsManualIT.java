package io.lumeo.compatibility.cluster;

import io.lumeo.compatibility.DocPageRunner;
import io.lumeo.compatibility.ExecutableDocPage;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the files and commands of the LumeoFS operations manual on seven processes, each with its
/// own address.
@Nightly
@Tag("node")
class LumeoFsManualIT {
  private static final Path PAGE =
      Path.of("quality/compatibility/src/test/resources/io/lumeo/compatibility/lumeofs-manual.md");

  @Test
  void theManualWorksOnNodesWithTheirOwnAddresses(@TempDir Path scratch)
      throws IOException, InterruptedException {
    new DocPageRunner(scratch).run(ExecutableDocPage.read(RepositoryPaths.path(PAGE)));
  }
}
