package io.lumeo.compatibility;

import io.lumeo.testing.Nightly;
import io.lumeo.testing.Repetitions;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The suite of fio on a volume in three replicas, while nodes die.
@Tag("gateway")
@Tag("node")
class FioVerifiesAClusterIT extends FioVerifiesOurExportIT {
  @RegisterExtension
  static final Outages OUTAGES = new Outages(Repetitions.of(1, 3), Repetitions.of(2, 8) << 20);

  @Override
  ServedVolumes serveIn(Path folder) throws IOException {
    return OUTAGES.serve();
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
