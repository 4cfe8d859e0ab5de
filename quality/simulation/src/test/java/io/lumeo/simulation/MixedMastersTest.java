package io.lumeo.simulation;

import static io.lumeo.simulation.Scenario.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.FileChange;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.ProtocolVersion;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// What a leader does while one of the masters runs the version before its own.
class MixedMastersTest {
  @Test
  void onlyWhatTheOlderMasterCouldNotReadIsRefusedUntilItIsUpgraded() throws IOException {
    var it = new Scenario(new Random(1));
    var newer = new FileRequest.Change(1, new FileChange.SetProperty("key", null, "value"));
    it.cluster.oldestMaster = () -> ProtocolVersion.FIRST;

    assertRefused(() -> it.cluster.call(newer), Code.REFUSED, "still runs protocol 1.0");
    it.cluster.snapshot(Scenario.VOLUME, "mixed");
    it.fill(2);
    it.assertFilled(it.volume, 2);

    it.cluster.oldestMaster = () -> ProtocolVersion.CURRENT;
    it.cluster.call(newer);
    assertThat(it.cluster.call(new FileRequest.ListProperties("", "", 1)).values())
        .containsEntry("key", "value");
  }
}
