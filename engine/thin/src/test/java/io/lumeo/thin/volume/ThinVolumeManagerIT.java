package io.lumeo.thin.volume;

import io.lumeo.testing.rig.ThinTools;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;

/// `thin_check` accepts the metadata that each case leaves.
class ThinVolumeManagerIT extends ThinVolumeManagerTest {
  @Override
  @AfterEach
  void closeAndCheck() throws IOException {
    super.closeAndCheck();
    ThinTools.expectClean(files.metadata());
  }
}
