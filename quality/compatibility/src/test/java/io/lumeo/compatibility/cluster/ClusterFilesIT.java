package io.lumeo.compatibility.cluster;

import io.lumeo.compatibility.Document;
import io.lumeo.compatibility.EveryCommandInTheDocsIT;
import io.lumeo.compatibility.PageRunner;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.Repository;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The manual's page about files, with real processes, `bin/client` and curl.
@Nightly
@Tag("docs")
@Tag("cli")
@Tag("service")
@Tag("files")
class ClusterFilesIT {
  @Test
  void theManualDoesWhatItSays(@TempDir Path directory) throws IOException, InterruptedException {
    var page = Repository.path(Path.of("docs/how-to", EveryCommandInTheDocsIT.FILES));
    new PageRunner(directory).run(Document.read(page));
  }
}
