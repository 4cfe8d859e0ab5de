package io.lumeo.cluster.protocol;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toSet;

import io.lumeo.cluster.protocol.files.Redundancy;
import io.lumeo.cluster.protocol.status.ClusterProblems;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.problem.Problem;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The machines that fragments can be spread over, and whether they are enough for a code. One that
/// is down or in maintenance counts: it is expected back.
///
/// @param byZone the hosts of each zone
public record Machines(Map<String, Set<String>> byZone) {
  public static Machines of(List<ClusterStatus.Datanode> datanodes) {
    return new Machines(
        datanodes.stream()
            .filter(datanode -> datanode.mode() != NodeMode.DECOMMISSIONING)
            .map(ClusterStatus.Datanode::status)
            .collect(groupingBy(DatanodeStatus::zone, mapping(DatanodeStatus::host, toSet()))));
  }

  /// What an operator must know who chooses this code; empty if all is well.
  public Optional<String> shortage(Redundancy.Coding code) {
    if (count() < fragments(code)) {
      return Optional.of(
          "%d+%d needs %d machines, and the cluster has %d; until then the files stay replicated"
              .formatted(code.data(), code.parity(), fragments(code), count()));
    }
    return zoneShortage(code).map(Problem::message);
  }

  /// The same for [ClusterStatus#problems], if it is about zones. Who has only one does not expect
  /// to outlive it, and is not told for ever.
  public Optional<Problem> problem(Redundancy.Coding code) {
    return byZone.size() < 2 || count() < fragments(code) ? Optional.empty() : zoneShortage(code);
  }

  /// A zone may be lost if it has no more fragments than there is parity.
  private Optional<Problem> zoneShortage(Redundancy.Coding code) {
    int safe = byZone.values().stream().mapToInt(it -> Math.min(it.size(), code.parity())).sum();
    if (safe >= fragments(code)) {
      return Optional.empty();
    }
    return Optional.of(
        ClusterProblems.fragmentsShareZone(
            code.data(), code.parity(), fragments(code), fragments(code) - safe));
  }

  private long count() {
    return byZone.values().stream().flatMap(Set::stream).distinct().count();
  }

  private static int fragments(Redundancy.Coding code) {
    return code.data() + code.parity();
  }
}
