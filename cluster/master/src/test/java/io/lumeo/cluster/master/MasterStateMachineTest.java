package io.lumeo.cluster.master;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterMetadataCommandCodec;
import io.lumeo.cluster.metadata.ClusterMetadataCommandResult;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ExtentGeometry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class MasterStateMachineTest {
  private final MasterStateMachine machine = new MasterStateMachine(ExtentGeometry.STANDARD);

  @Test
  void rejectsProposalsOfEarlierLeaderEvenAfterRestart() throws IOException {
    var command = ClusterMetadataCommandCodec.encode(new ClusterMetadataCommand.SetRepair(true, 0));
    long earlier = (Long) machine.apply(MasterStateMachine.emptyEntry());
    long later = (Long) machine.apply(MasterStateMachine.emptyEntry());
    var restarted = new MasterStateMachine(ExtentGeometry.STANDARD);
    restarted.load(new ByteArrayInputStream(saved()));

    assertThat(restarted.apply(MasterStateMachine.encodeEntry(earlier, command)))
        .isInstanceOf(ClusterMetadataCommandResult.Rejected.class);
    assertThat(restarted.state().isRebalancing()).isFalse();
    assertThat(restarted.apply(MasterStateMachine.encodeEntry(later, command)))
        .isInstanceOf(ClusterMetadataCommandResult.Applied.class);
  }

  @Test
  void detectsCorruptionOfAnySnapshotByte() throws IOException {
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
