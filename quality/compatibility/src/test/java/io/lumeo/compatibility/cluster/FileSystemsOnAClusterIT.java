package io.lumeo.compatibility.cluster;

import io.lumeo.compatibility.ServedVolumes;
import io.lumeo.compatibility.pool.FileSystemsOnOurExportIT;
import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests file systems on a three-replica volume while nodes are killed.
@Nightly
@Tag("gateway")
@Tag("node")
class FileSystemsOnAClusterIT extends FileSystemsOnOurExportIT {
  @RegisterExtension static final ClusterWithOutages OUTAGES = new ClusterWithOutages(2, 4 << 20);

  @Override
  public ServedVolumes serveIn(Path directory) throws IOException {
    return OUTAGES.serve();
  }
}
