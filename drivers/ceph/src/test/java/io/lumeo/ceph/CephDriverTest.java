package io.lumeo.ceph;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CephDriverTest {
  @Test
  void defaultClusterIsNotUsedWhileTheEnvironmentNamesAnother() throws IOException {
    var detected = CephSettings.of("ceph", Map.of());
    var other = Optional.of("/etc/ceph/test.conf");

    assertThatThrownBy(() -> CephDriver.rejectOtherConf(detected, other))
        .hasMessageContaining("CEPH_CONF names /etc/ceph/test.conf");
    CephDriver.rejectOtherConf(detected, Optional.empty());
    CephDriver.rejectOtherConf(detected, Optional.of("/etc/ceph/ceph.conf"));
    CephDriver.rejectOtherConf(CephSettings.of("big", Map.of("conf", "/etc/big.conf")), other);
    CephDriver.rejectOtherConf(CephSettings.of("big", Map.of("client", "admin1")), other);
  }
}
