package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A master, datanode or gateway, for the CLI and REST API. Fields that do not apply to the role
/// are null or empty.
///
/// @param role `master`, `datanode` or `gateway`
/// @param leader whether it is the leader
/// @param mode of a datanode
/// @param extents the number of replicas on a datanode
/// @param safeToStop whether every extent of a datanode has enough current replicas on other live
///   nodes
/// @param remainingExtents the extents that a decommission still has to move
/// @param volumes the number of leases that a gateway holds
/// @param uri a gateway's NBD URI, with `{name}` for the volume name
/// @param s3 the URL of a gateway's S3 endpoint
/// @param version the last version reported to the leader: `RELEASE (protocol MAJOR.MINOR)`
/// @param asyncWal whether it is a datanode known to have `wal_sync_mode: async`
/// @param performanceTier the space of a datanode's fast disks; null if it has none
/// @param throttled whether writers have waited for a demotion from that tier within the last
///   minute
public record NodeView(
    String name,
    PeerIdentity.Role role,
    State state,
    boolean leader,
    String address,
    @Nullable String host,
    @Nullable String zone,
    @Nullable NodeMode mode,
    ClusterStatus.@Nullable SpaceUsage space,
    List<DatanodeStatus.DiskStatus> disks,
    @Nullable Integer extents,
    @Nullable Boolean safeToStop,
    @Nullable Integer remainingExtents,
    @Nullable Integer volumes,
    @Nullable String uri,
    @Nullable String s3,
    @Nullable String version,
    boolean asyncWal,
    DatanodeStatus.@Nullable TierUsage performanceTier,
    boolean throttled) {
  /// Whether the leader can reach the node.
  public enum State {
    UP,
    DOWN,
    /// There is no leader.
    UNKNOWN
  }

  /// Masters, datanodes and gateways, each by name.
  static List<NodeView> all(ClusterStatus status) {
    return Stream.of(
            status.masters().members().stream().map(member -> of(member, status)),
            status.datanodes().stream().map(datanode -> of(datanode, status)),
            status.gateways().stream().map(gateway -> of(gateway, status)))
        .flatMap(nodes -> nodes.sorted(Comparator.comparing(NodeView::name)))
        .toList();
  }

  private static NodeView of(ReplicatedLog.RaftMember member, ClusterStatus status) {
    var group = status.masters();
    var name = member.node();
    return new NodeView(
        name,
        PeerIdentity.Role.MASTER,
        name.equals(group.self()) ? State.UP : state(!group.silent().contains(name), status),
        !status.stale() && name.equals(group.leader()),
        member.address(),
        null,
        null,
        null,
        null,
        List.of(),
        null,
        null,
        null,
        null,
        null,
        null,
        version(name, status),
        false,
        null,
        false);
  }

  private static NodeView of(ClusterStatus.DatanodeInfo datanode, ClusterStatus status) {
    var reported = datanode.status();
    return new NodeView(
        reported.node(),
        PeerIdentity.Role.DATANODE,
        state(datanode.up(), status),
        false,
        reported.address(),
        reported.host(),
        reported.zone(),
        datanode.mode(),
        datanode.space(),
        reported.disks(),
        datanode.extents(),
        datanode.safeToStop() && !status.stale(),
        datanode.remainingExtents(),
        null,
        null,
        null,
        version(reported.node(), status),
        status.hasAsyncWal(reported.node()),
        reported.tier().orElse(null),
        status.isThrottled(reported.node()));
  }

  private static NodeView of(ClusterStatus.GatewayInfo gateway, ClusterStatus status) {
    return new NodeView(
        gateway.node(),
        PeerIdentity.Role.GATEWAY,
        state(gateway.up(), status),
        false,
        gateway.address(),
        gateway.host(),
        null,
        null,
        null,
        List.of(),
        null,
        null,
        null,
        gateway.volumes(),
        gateway.uri(),
        gateway.s3(),
        version(gateway.node(), status),
        false,
        null,
        false);
  }

  private static @Nullable String version(String node, ClusterStatus status) {
    return status.versions().stream()
        .filter(version -> version.node().equals(node))
        .map(version -> version.software().toString())
        .findFirst()
        .orElse(null);
  }

  private static State state(boolean up, ClusterStatus status) {
    if (status.stale()) {
      return State.UNKNOWN;
    }
    return up ? State.UP : State.DOWN;
  }
}
