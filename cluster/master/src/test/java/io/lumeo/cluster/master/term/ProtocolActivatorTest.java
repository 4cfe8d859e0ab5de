package io.lumeo.cluster.master.term;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.master.MasterFixture;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ProtocolVersion;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProtocolActivatorTest {
  private static final ClusterMetadataCommand NEW_COMMAND =
      new ClusterMetadataCommand.ReleaseUnlinked(List.of());
  private final MasterFixture master = new MasterFixture();

  @Test
  void nothingIsCommittedWhileAMasterIsTooOld() {
    master.minMasterVersion = new ProtocolVersion(1, 2);
    new ProtocolActivator(master.term).start();
    assertThat(isActivatedSoon()).isFalse();
    assertThat(master.failure(master.term.commit(NEW_COMMAND))).isEqualTo(Code.REFUSED);

    master.minMasterVersion = ProtocolVersion.PREVIOUS;
    assertThat(isActivatedSoon()).isTrue();
    master.await(master.term.commit(NEW_COMMAND));
  }

  private boolean isActivatedSoon() {
    master.passMillis(2000);
    return master.term.state().files().isProtocolActivated();
  }
}
