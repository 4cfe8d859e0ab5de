package io.lumeo.cluster.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.SoftwareVersion;
import org.junit.jupiter.api.Test;

class RollingUpgradeVersionTest {
  @Test
  void onlyThePreviousReleaseIsUpgradedLive() {
    var previous = new SoftwareVersion("0.4.0", ProtocolVersion.PREVIOUS);
    var older = new SoftwareVersion("0.3.0", new ProtocolVersion(1, 3));

    assertThat(RollingUpgrade.versionBlocker("d1", previous)).isEmpty();
    assertThat(RollingUpgrade.versionBlocker("d1", older).orElseThrow())
        .contains("d1 runs 0.3.0", "upgrade to 1.4 first, or stop all nodes");
  }
}
