package io.lumeo.compatibility;

import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The suite of libnbd on a volume in three replicas.
@Tag("gateway")
@Tag("node")
class LibnbdReadsAClusterIT extends LibnbdReadsOurExportIT {
  @Override
  ServedVolumes serveIn(Path folder) throws IOException {
    return ServedCluster.in(folder, 1);
  }

  @Nightly
  @Test
  @Override
  void nbdcopyCopiesBothWaysOverSeveralConnections() throws IOException {
    super.nbdcopyCopiesBothWaysOverSeveralConnections();
  }

  @Nightly
  @Test
  @Override
  void connectionsSeeEachOthersWrites() throws IOException {
    super.connectionsSeeEachOthersWrites();
  }
}
