package io.lumeo.compatibility.cluster;

import io.lumeo.compatibility.ServedVolumes;
import io.lumeo.compatibility.pool.QemuReadsOurExportIT;
import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Runs the QEMU suite on a three-replica volume while nodes are killed.
@Nightly
@Tag("gateway")
@Tag("node")
class QemuReadsAClusterIT extends QemuReadsOurExportIT {
  @RegisterExtension static final ClusterWithOutages OUTAGES = new ClusterWithOutages(1, 1 << 20);

  @Override
  public ServedVolumes serveIn(Path directory) throws IOException {
    return OUTAGES.serve();
  }
}
