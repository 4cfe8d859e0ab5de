package io.lumeo.cluster.master.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.master.MasterFixture;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import org.junit.jupiter.api.Test;

class DuplicateDatanodeDetectorTest {
  private final MasterFixture master = new MasterFixture();
  private final DuplicateDatanodeDetector detector = new DuplicateDatanodeDetector(master.term);

  @Test
  void aNewProcessIsAcceptedOnlyOnceItHasReplacedTheOldOne() {
    var second = MasterFixture.status("a", 2);
    assertThat(master.failure(detector.check(second))).isEqualTo(Code.ALREADY_EXISTS);
    master.history = new DatanodeRequest.HistoryReply(2, 0, 0);
    assertThat(master.await(detector.check(second))).isEqualTo(Ack.OK);
  }
}
