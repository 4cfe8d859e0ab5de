package io.lumeo.cluster.protocol;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toSet;

import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.problem.Problem;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The zones and hosts available for placing erasure-coded fragments. Hosts that are down or in
/// maintenance are included, because they are expected to return.
///
/// @param hostsByZone the hosts of each zone
public record ClusterTopology(Map<String, Set<String>> hostsByZone) {
  public static ClusterTopology of(List<ClusterStatus.DatanodeInfo> datanodes) {
    return new ClusterTopology(
        datanodes.stream()
            .filter(datanode -> datanode.mode() != NodeMode.DECOMMISSIONING)
            .map(ClusterStatus.DatanodeInfo::status)
            .collect(groupingBy(DatanodeStatus::zone, mapping(DatanodeStatus::host, toSet()))));
  }

  /// Returns a warning if the cluster has too few hosts or zones for this scheme.
  public Optional<String> placementWarning(RedundancyPolicy.ErasureCoding code) {
    if (hostCount() < fragments(code)) {
      return Optional.of(
          ("erasure coding %d+%d needs %d machines, but the cluster has %d; files stay"
                  + " replicated until you add more")
              .formatted(code.data(), code.parity(), fragments(code), hostCount()));
    }
    return zoneShortage(code).map(Problem::message);
  }

  /// Returns a problem for [ClusterStatus#problems] if there are too few zones. A single-zone
  /// cluster is not expected to survive a zone failure, so it gets no permanent warning.
  public Optional<Problem> problem(RedundancyPolicy.ErasureCoding code) {
    return hostsByZone.size() < 2 || hostCount() < fragments(code)
        ? Optional.empty()
        : zoneShortage(code);
  }

  /// A stripe survives the loss of a zone that holds no more fragments than it has parity.
  private Optional<Problem> zoneShortage(RedundancyPolicy.ErasureCoding code) {
    int safe =
        hostsByZone.values().stream().mapToInt(it -> Math.min(it.size(), code.parity())).sum();
    if (safe >= fragments(code)) {
      return Optional.empty();
    }
    return Optional.of(
        ClusterProblemFactory.fragmentsShareZone(
            code.data(), code.parity(), fragments(code), fragments(code) - safe));
  }

  private long hostCount() {
    return hostsByZone.values().stream().flatMap(Set::stream).distinct().count();
  }

  private static int fragments(RedundancyPolicy.ErasureCoding code) {
    return code.data() + code.parity();
  }
}
