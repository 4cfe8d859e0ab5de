package io.lumeo.service.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.driver.RollingUpgrade.UpgradeStep;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.testing.TestTimeouts;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeRestartCommandTest {
  private final NodeRestartCommand command =
      new NodeRestartCommand(List.of("ssh", "{address}", "{role}@{node}"), TestTimeouts.HANG);

  @Test
  void theAddressComesWithoutItsPort() throws StorageException {
    assertThat(command.argumentsFor(at("db-1.example.org:10001")))
        .containsExactly("ssh", "db-1.example.org", "datanode@d1");
    assertThat(command.argumentsFor(at("[fd00::1]:10001"))).contains("fd00::1");
  }

  @Test
  void aNodeCannotSmuggleAnOptionOrACommandInItsAddress() {
    for (var address : List.of("-oProxyCommand=x:1", "a;reboot:1", "$(id):1", "a b:1")) {
      assertThatThrownBy(() -> command.argumentsFor(at(address))).hasMessageContaining("not safe");
    }
  }

  private static UpgradeStep at(String address) {
    return new UpgradeStep("d1", PeerIdentity.Role.DATANODE, address, "0.1.0 (protocol 1.1)");
  }
}
