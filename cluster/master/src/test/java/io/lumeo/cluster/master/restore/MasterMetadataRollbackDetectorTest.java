package io.lumeo.cluster.master.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.master.MasterFixture;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import org.junit.jupiter.api.Test;

class MasterMetadataRollbackDetectorTest {
  private final MasterFixture master = new MasterFixture();
  private boolean confirmed;
  private final MasterMetadataRollbackDetector detector =
      new MasterMetadataRollbackDetector(master.term, false, () -> confirmed = true);

  @Test
  void aMajorityOfDatanodesMustConfirmTheState() {
    master.network.cut("m", "a");
    master.network.cut("m", "b");
    master.passMillis(5000);
    assertThat(confirmed).isFalse();
    assertThat(detector.pendingDatanodes()).containsExactly("a", "b");
    master.network.heal();
    master.passMillis(2000);
    assertThat(confirmed).isTrue();
  }

  @Test
  void unknownMarkerIndicatesRollback() {
    master.history = new DatanodeRequest.HistoryReply(1, 1, 0);
    master.passMillis(2000);
    assertThat(master.failure(detector.check(MasterFixture.status("a", 1)))).isEqualTo(Code.FAILED);
    assertThat(confirmed).isFalse();
  }
}
