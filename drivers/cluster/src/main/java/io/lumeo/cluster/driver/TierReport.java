package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.ProblemView;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/// The content of a cluster's performance tiers, for the CLI and REST API.
///
/// @param datanodes all datanodes, with their disks and the space of their tier
/// @param volumes the volumes that are pinned or have data in a performance tier, the largest part
///   first; without snapshots and the trash
/// @param throttling the reason for each datanode that has throttled writers within the last minute
public record TierReport(
    List<NodeView> datanodes, List<VolumeTierShare> volumes, List<ProblemView> throttling) {

  /// A volume's share in the performance tiers.
  ///
  /// @param performanceBytes its data there, over all replicas
  /// @param totalBytes its data in both tiers, over all replicas
  public record VolumeTierShare(
      String uuid, String name, boolean pinned, long performanceBytes, long totalBytes) {}

  static TierReport of(ClusterStatus status, List<VolumeInfo> volumes) {
    return new TierReport(
        NodeView.all(status).stream()
            .filter(node -> node.role() == PeerIdentity.Role.DATANODE)
            .toList(),
        volumes.stream()
            .filter(volume -> volume.tier() != null || volume.options().pinned())
            .filter(volume -> !volume.snapshot() && !volume.trashed())
            .map(TierReport::share)
            .sorted(
                Comparator.comparingLong(VolumeTierShare::performanceBytes)
                    .reversed()
                    .thenComparing(VolumeTierShare::name))
            .toList(),
        status.problems().stream()
            .filter(problem -> problem.code() == ProblemCode.TIER_THROTTLED)
            .map(ProblemView::of)
            .toList());
  }

  private static VolumeTierShare share(VolumeInfo volume) {
    var tier =
        Objects.requireNonNullElse(
            volume.tier(),
            new VolumeInfo.TierShare(0, volume.mappedBytes() * volume.options().replicas()));
    return new VolumeTierShare(
        volume.uuid(),
        volume.name(),
        volume.options().pinned(),
        tier.performanceBytes(),
        tier.totalBytes());
  }
}
