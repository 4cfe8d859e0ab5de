package io.lumeo.compatibility.cluster;

import io.lumeo.compatibility.Document;
import io.lumeo.compatibility.PageRunner;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.Repository;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/// Runs the pages on the nodes' API, whose profiles the real `pprof` reads, and on daily care. Each
/// starts nine processes.
@Nightly
@Tag("api")
@Tag("docs")
public class ClusterCarePagesIT {
  public static final List<String> PAGES = List.of("reference/cluster-api.md", "how-to/cluster-maintenance.md");

  @ParameterizedTest
  @FieldSource("PAGES")
  void aPageDoesWhatItSays(String page, @TempDir Path scratch)
      throws IOException, InterruptedException {
    new PageRunner(scratch).run(Document.read(Repository.path(Path.of("docs", page))));
  }
}
