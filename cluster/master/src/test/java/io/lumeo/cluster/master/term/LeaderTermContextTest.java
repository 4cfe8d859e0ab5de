package io.lumeo.cluster.master.term;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.master.MasterFixture;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.protocol.DatanodeRequest;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class LeaderTermContextTest {
  private final MasterFixture master = new MasterFixture();

  @Test
  void concurrentCommandsShareALogEntryButNotTheirOutcome() {
    int entries = master.log.size();
    var refused = master.term.commit(new ClusterMetadataCommand.SetLiveness("unknown", false));
    master.await(master.term.commit(new ClusterMetadataCommand.SetRepair(true, 0)));
    assertThat(refused).isCompletedExceptionally();
    assertThat(master.log.size()).isEqualTo(entries + 1);
  }

  @Test
  void proceduresStopWhenTheTermEnds() {
    var timer = master.term.sleep(Duration.ofMillis(10));
    var reply =
        master.term.callDatanode("a", new DatanodeRequest.Ping(null), Duration.ofMillis(100));
    master.term.end();
    master.passMillis(1000);
    assertThat(timer).isNotDone();
    assertThat(reply).isNotDone();
  }
}
