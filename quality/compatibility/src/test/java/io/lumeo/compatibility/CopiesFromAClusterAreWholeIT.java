package io.lumeo.compatibility;

import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/// Copies by block status, of a cluster's volumes that share their extents.
@Nightly
@Tag("gateway")
@Tag("node")
class CopiesFromAClusterAreWholeIT extends CopiesOfSharedDataAreWholeIT {
  @Override
  ServedVolumes serveIn(Path folder) throws IOException {
    return ServedCluster.in(folder, 1);
  }
}
