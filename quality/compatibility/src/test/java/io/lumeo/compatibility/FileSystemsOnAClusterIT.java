package io.lumeo.compatibility;

import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/// File systems on a volume in three replicas, while nodes stop and start.
@Nightly
@Tag("gateway")
@Tag("node")
class FileSystemsOnAClusterIT extends FileSystemsOnOurExportIT {
  @Override
  ServedVolumes serveIn(Path folder) throws IOException {
    return Outages.inCluster(folder);
  }
}
