package io.lumeo.cluster.master;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Outcome;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.Geometry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class MasterStateMachineTest {
  private final MasterStateMachine machine = new MasterStateMachine(Geometry.STANDARD);

  @Test
  void whatAnEarlierLeaderProposedIsRefusedEvenAfterARestart() throws IOException {
    var command = new Command.SetRepair(true, 0);
    long earlier = (Long) machine.apply(MasterStateMachine.emptyEntry());
    long later = (Long) machine.apply(MasterStateMachine.emptyEntry());
    var restarted = new MasterStateMachine(Geometry.STANDARD);
    restarted.load(new ByteArrayInputStream(saved()));

    assertThat(restarted.apply(MasterStateMachine.entry(earlier, command)))
        .isInstanceOf(Outcome.Refused.class);
    assertThat(restarted.state().rebalancing()).isFalse();
    assertThat(restarted.apply(MasterStateMachine.entry(later, command)))
        .isInstanceOf(Outcome.Applied.class);
  }

  @Test
  void noByteOfASnapshotChangesUnnoticed() throws IOException {
    for (int at = 0; at < saved().length; at++) {
      var bytes = saved();
      bytes[at] ^= 1;

      assertThatThrownBy(() -> machine.load(new ByteArrayInputStream(bytes)))
          .isInstanceOf(ClusterException.class);
    }
  }

  private byte[] saved() throws IOException {
    var out = new ByteArrayOutputStream();
    machine.save(out);
    return out.toByteArray();
  }
}
