package io.lumeo.cluster.consensus;

import io.lumeo.cluster.consensus.workaround.RaftConfigurationFile;
import io.lumeo.cluster.network.NodeAddressResolver;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ReplicatedLog.RaftMember;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.util.AtomicFileOutputStream;
import org.apache.ratis.util.ProtoUtils;

/// Converts between members and Ratis peers, and stores a cluster's initial membership.
final class RaftMembership {
  /// Stored with the log so that both are lost together: a master that has lost its votes must not
  /// consider itself a member.
  private static final String INITIAL_MEMBERS_FILE = "initial-members.json";

  private RaftMembership() {}

  static void writeInitial(Path directory, List<RaftMember> members) throws IOException {
    Files.createDirectories(directory);
    try (var out = new AtomicFileOutputStream(directory.resolve(INITIAL_MEMBERS_FILE).toFile())) {
      out.write(Json.write(JsonRecordMapper.toTree(members)));
    }
  }

  /// Reads the initial members; empty for a master that joined later. Any configuration in the log
  /// supersedes them.
  static List<RaftMember> readInitial(Path directory) throws IOException {
    var file = directory.resolve(INITIAL_MEMBERS_FILE);
    return Files.exists(file)
        ? JsonRecordMapper.listFromTree(
            Json.read(file.toString(), Files.readAllBytes(file)), RaftMember.class)
        : List.of();
  }

  /// Reads the last configuration that Ratis has stored, or else the initial members.
  static List<RaftMember> readLatest(Path directory, String cluster) throws IOException {
    var entry = new RaftConfigurationFile(directory.resolve(cluster)).read();
    return entry.isEmpty()
        ? readInitial(directory)
        : fromPeers(ProtoUtils.toRaftPeers(entry.get().getConfigurationEntry().getPeersList()));
  }

  /// Rejects values that Ratis would treat as a bug, which stops the leader. May block on a DNS
  /// lookup.
  static void validate(RaftMember member) throws ClusterException {
    if (member.node().isBlank()) {
      throw new ClusterException(
          ClusterException.Code.INVALID, "a master needs a name; specify its node_id");
    }
    try {
      var _ = NodeAddressResolver.resolve(member.raftAddress());
    } catch (UnknownHostException e) {
      throw new ClusterException(
          ClusterException.Code.INVALID,
          "invalid Raft address of master %s: %s".formatted(member.node(), e.getMessage()));
    }
  }

  static List<RaftPeer> toPeers(List<RaftMember> members) {
    return members.stream()
        .map(member ->
            RaftPeer.newBuilder()
                .setId(member.node())
                .setAddress(member.raftAddress())
                .setClientAddress(member.address())
                .build())
        .toList();
  }

  static List<RaftMember> fromPeers(Collection<RaftPeer> peers) {
    return peers.stream()
        .map(peer ->
            new RaftMember(peer.getId().toString(), peer.getClientAddress(), peer.getAddress()))
        .sorted(Comparator.comparing(RaftMember::node))
        .toList();
  }
}
