package io.lumeo.compatibility.cluster;

import io.lumeo.compatibility.ServedVolumes;
import io.lumeo.compatibility.pool.SharedDataSparseCopyIT;
import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests sparse copies based on block status, on cluster volumes with shared extents, while nodes
/// are killed.
@Nightly
@Tag("gateway")
@Tag("node")
class ClusterSparseCopyIT extends SharedDataSparseCopyIT {
  @RegisterExtension static final ClusterWithOutages OUTAGES = new ClusterWithOutages(3, 8 << 20);

  @Override
  public ServedVolumes serveIn(Path directory) throws IOException {
    return OUTAGES.serve();
  }
}
