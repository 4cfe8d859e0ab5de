package io.lumeo.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.driver.NodeView;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterStatusFormatterTest {
  @Test
  void usageOfDownDatanodeWithoutExtentsIsShownAsStale() {
    assertThat(cells(NodeView.State.DOWN, 0)).contains("2 MiB of old replicas");
    assertThat(cells(NodeView.State.DOWN, 1)).doesNotContain("2 MiB of old replicas");
    assertThat(cells(NodeView.State.UP, 0)).doesNotContain("2 MiB of old replicas");
  }

  private static List<String> cells(NodeView.State state, int extents) {
    var space = new ClusterStatus.SpaceUsage(1 << 30, 0, 2 << 20, 0, 0, 0, 0);
    var node =
        new NodeView(
            "d",
            PeerIdentity.Role.DATANODE,
            state,
            false,
            "",
            "",
            "",
            NodeMode.IN_SERVICE,
            space,
            List.of(),
            extents,
            true,
            0,
            null,
            null,
            null,
            null,
            false,
            null,
            false);
    return ClusterStatusFormatter.NODES.stream()
        .map(column -> String.valueOf(column.value().apply(node)))
        .toList();
  }
}
