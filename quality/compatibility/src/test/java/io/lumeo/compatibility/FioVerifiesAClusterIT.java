package io.lumeo.compatibility;

import io.lumeo.testing.Nightly;
import io.lumeo.testing.Repetitions;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The suite of fio on a volume in three replicas, while nodes stop and start.
@Tag("gateway")
@Tag("node")
class FioVerifiesAClusterIT extends FioVerifiesOurExportIT {
  @Override
  ServedVolumes serveIn(Path folder) throws IOException {
    return Outages.inCluster(folder);
  }

  @Override
  int mibPerConnection() {
    return Repetitions.of(2, super.mibPerConnection());
  }

  @Nightly
  @Test
  @Override
  void writesOverASnapshotAreVerifiedAndTheSnapshotStays() throws IOException {
    super.writesOverASnapshotAreVerifiedAndTheSnapshotStays();
  }

  @Nightly
  @Test
  @Override
  void mixedReadsWritesAndTrimsGoOnWithoutAnError() {
    super.mixedReadsWritesAndTrimsGoOnWithoutAnError();
  }
}
