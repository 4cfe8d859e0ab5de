package io.lumeo.compatibility.cluster;

import io.lumeo.compatibility.ServedVolumes;
import io.lumeo.compatibility.pool.CopiesOfSharedDataAreWholeIT;
import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Copies by block status, of a cluster's volumes that share their extents, while nodes die.
@Nightly
@Tag("gateway")
@Tag("node")
class CopiesFromAClusterAreWholeIT extends CopiesOfSharedDataAreWholeIT {
  @RegisterExtension static final Outages OUTAGES = new Outages(3, 8 << 20);

  @Override
  public ServedVolumes serveIn(Path directory) throws IOException {
    return OUTAGES.serve();
  }
}
