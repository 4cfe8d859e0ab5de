package io.lumeo.compatibility.cluster;

import io.lumeo.compatibility.ServedVolumes;
import io.lumeo.compatibility.pool.LibnbdReadsOurExportIT;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.TestRepetitions;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// Runs the libnbd suite on a three-replica volume. The nightly run also kills nodes.
@Tag("gateway")
@Tag("node")
class LibnbdReadsAClusterIT extends LibnbdReadsOurExportIT {
  @RegisterExtension static final ClusterWithOutages OUTAGES = new ClusterWithOutages(1, 512 << 10);

  @TempDir(factory = TmpfsTempDirFactory.class)
  Path nodes;

  @Override
  public ServedVolumes serveIn(Path directory) throws IOException {
    return TestRepetitions.of(0, 1) > 0 ? OUTAGES.serve() : ServedCluster.in(nodes, 1);
  }

  @Nightly
  @Test
  @Override
  public void nbdcopyCopiesBothWaysOverSeveralConnections() throws IOException {
    super.nbdcopyCopiesBothWaysOverSeveralConnections();
  }

  @Nightly
  @Test
  @Override
  public void connectionsSeeEachOthersWrites() throws IOException {
    super.connectionsSeeEachOthersWrites();
  }
}
