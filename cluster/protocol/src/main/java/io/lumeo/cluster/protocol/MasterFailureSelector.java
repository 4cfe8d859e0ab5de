package io.lumeo.cluster.protocol;

import io.lumeo.cluster.protocol.ClusterException.Code;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.TreeMap;

/// Selects the error of a request that no leader has answered. The last attempt is an arbitrary
/// one: a master that answers knows why there is no leader, and a stopped master does not.
///
/// Not thread-safe. Use one for each request.
public final class MasterFailureSelector {
  private final Map<String, ClusterException> unreachable = new TreeMap<>();
  private final SequencedMap<String, ClusterException> answers = new LinkedHashMap<>();

  /// Creates a selector that knows no attempt.
  public MasterFailureSelector() {}

  /// Records a failed attempt. Codes other than `UNREACHABLE` and `NOT_LEADER` are ignored.
  public void add(String address, ClusterException failure) {
    if (failure.code() == Code.UNREACHABLE) {
      unreachable.put(address, failure);
      answers.remove(address);
    } else if (failure.code() == Code.NOT_LEADER) {
      unreachable.remove(address);
      answers.putLast(address, failure);
    }
  }

  /// Returns the error to report, whose code is `UNREACHABLE` or `NOT_LEADER`.
  ///
  /// @param last the failure of the last attempt, which has been [added][#add]
  /// @param masters the addresses of all known masters
  public ClusterException select(ClusterException last, List<String> masters) {
    if (!answers.isEmpty()) {
      var lastAnswer = answers.lastEntry().getValue();
      var leader = lastAnswer.leader();
      return leader == null ? lastAnswer : unreachable.getOrDefault(leader, lastAnswer);
    }
    if (masters.stream().filter(unreachable::containsKey).count() * 2 <= masters.size()) {
      return last;
    }
    return new ClusterException(
        Code.UNREACHABLE,
        "no quorum is reachable: no master answers at %s; start any that are stopped (%s)"
            .formatted(String.join(", ", unreachable.keySet()), last.getMessage()));
  }
}
