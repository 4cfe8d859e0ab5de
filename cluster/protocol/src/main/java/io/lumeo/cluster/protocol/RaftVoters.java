package io.lumeo.cluster.protocol;

import io.lumeo.cluster.protocol.ReplicatedLog.RaftMember;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// The voting members of a Raft group.
///
/// @param previous the members before a membership change that is in progress; otherwise empty
public record RaftVoters(List<RaftMember> current, List<RaftMember> previous) {
  public RaftVoters {
    current = List.copyOf(current);
    previous = List.copyOf(previous);
  }

  /// Returns the current and previous members, without duplicates.
  public List<RaftMember> all() {
    return Stream.concat(current.stream(), previous.stream()).distinct().toList();
  }

  /// Whether the members that agree are a majority. A membership change requires a majority of both
  /// the current and the previous members (joint consensus, section 6 of the Raft paper).
  public boolean isQuorum(Predicate<RaftMember> agrees) {
    return isMajority(current, agrees) && (previous.isEmpty() || isMajority(previous, agrees));
  }

  private static boolean isMajority(List<RaftMember> members, Predicate<RaftMember> agrees) {
    return members.stream().filter(agrees).count() > members.size() / 2;
  }
}
