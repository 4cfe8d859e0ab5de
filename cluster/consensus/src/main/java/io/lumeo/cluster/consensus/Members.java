package io.lumeo.cluster.consensus;

import io.lumeo.cluster.network.Addresses;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ReplicatedLog.Member;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.Records;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.util.AtomicFileOutputStream;

/// Converts members to and from the peers of Ratis, and stores the first ones of a cluster.
final class Members {
  /// Lies beside the log and is lost with it: a master that has forgotten its votes must not take
  /// itself for a member.
  private static final String INITIAL = "initial-members.json";

  private Members() {}

  static void writeInitial(Path directory, List<Member> members) throws IOException {
    Files.createDirectories(directory);
    try (var out = new AtomicFileOutputStream(directory.resolve(INITIAL).toFile())) {
      out.write(Json.write(Records.toTree(members)));
    }
  }

  /// Empty for a master that joins later. Any configuration in the log supersedes them.
  static List<Member> readInitial(Path directory) throws IOException {
    var file = directory.resolve(INITIAL);
    return Files.exists(file)
        ? Records.listFromTree(Json.read(file.toString(), Files.readAllBytes(file)), Member.class)
        : List.of();
  }

  /// Refuses what Ratis would take for a bug, which ends the leader. May block, to look a host up.
  static void check(Member member) throws ClusterException {
    if (member.node().isBlank()) {
      throw new ClusterException(
          ClusterException.Code.INVALID, "a master needs a name; give its node_id");
    }
    try {
      var _ = Addresses.resolve(member.raftAddress());
    } catch (UnknownHostException e) {
      throw new ClusterException(
          ClusterException.Code.INVALID,
          "the Raft address of master %s cannot be used: %s"
              .formatted(member.node(), e.getMessage()));
    }
  }

  static List<RaftPeer> toPeers(List<Member> members) {
    return members.stream()
        .map(member ->
            RaftPeer.newBuilder()
                .setId(member.node())
                .setAddress(member.raftAddress())
                .setClientAddress(member.address())
                .build())
        .toList();
  }

  static List<Member> fromPeers(Collection<RaftPeer> peers) {
    return peers.stream()
        .map(
            peer -> new Member(peer.getId().toString(), peer.getClientAddress(), peer.getAddress()))
        .sorted(Comparator.comparing(Member::node))
        .toList();
  }
}
