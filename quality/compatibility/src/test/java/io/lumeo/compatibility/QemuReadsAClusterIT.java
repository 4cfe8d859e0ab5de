package io.lumeo.compatibility;

import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/// QEMU's suite on a volume in three replicas.
@Nightly
@Tag("gateway")
@Tag("node")
class QemuReadsAClusterIT extends QemuReadsOurExportIT {
  @Override
  ServedVolumes serveIn(Path folder) throws IOException {
    return ServedCluster.in(folder, 1);
  }
}
