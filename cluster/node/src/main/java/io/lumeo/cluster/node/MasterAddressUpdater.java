package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.cluster.network.NodeAddressResolver;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.network.RpcHandshake;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ReplicatedLog.RaftMember;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Tells one master the new addresses of masters. It needs no quorum and never changes the
/// membership, so it can be interrupted and repeated.
///
/// @param master the master on this machine, running or stopped
public record MasterAddressUpdater(NodeConfiguration master) {
  private static final Pattern MOVE =
      Pattern.compile("([^=]+)=(\\[[\\p{XDigit}:.]+]|[\\w.-]+)(?::(\\d{1,5})(?::(\\d{1,5}))?)?");
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);
  private static final int MAX_PORT = 65_535;

  /// Records all moves or none, and returns the members.
  ///
  /// @param moves each `NAME=HOST[:PORT[:RAFT_PORT]]`; omitted ports are unchanged
  /// @throws StorageException.InvalidArgument if a move is malformed, names no member, or gives two
  ///   masters one address
  /// @throws StorageException.Busy if a master still runs at its old address
  public List<RaftMember> move(List<String> moves) throws IOException {
    var consensus = MasterBootstrap.consensus();
    var cluster = NodeCredentials.load(master.certificates()).clusterUuid();
    var before = consensus.readMembers(master.raftDirectory(), cluster);
    var after = new TreeMap<String, RaftMember>();
    before.forEach(member -> after.put(member.node(), member));
    for (var move : moves) {
      var member = parse(move, after);
      after.put(member.node(), member);
    }
    requireDistinct(after.values());
    var moved = after.values().stream().filter(member -> !before.contains(member)).toList();
    if (!moved.isEmpty()) {
      try (var client =
          ClusterAdminClient.ofNode(master.certificates(), List.of(master.endpoint()))) {
        for (var old : before) {
          requireLeft(client, old, Objects.requireNonNull(after.get(old.node())));
        }
      }
      consensus.moveMembers(master.raftDirectory(), moved);
    }
    return List.copyOf(after.values());
  }

  /// Checks at startup that the members know this master at its configured address. A sole master
  /// moves by itself.
  void checkOwnAddress(ConsensusProvider consensus, List<RaftMember> members) throws IOException {
    var role = (NodeConfiguration.MasterConfig) master.role();
    var self = master.member(role);
    var known = members.stream().filter(it -> it.node().equals(self.node())).findAny().orElse(self);
    if (isSame(known.address(), self.address())
        && isSame(known.raftAddress(), self.raftAddress())) {
      return;
    }
    if (members.size() > 1) {
      throw new ClusterException(
          ClusterException.Code.REFUSED,
          "master %s is configured at %s (Raft %s), but is a member at %s (Raft %s)"
              .formatted(
                  self.node(),
                  self.address(),
                  self.raftAddress(),
                  known.address(),
                  known.raftAddress()),
          RemedyAction.MOVE_MASTERS
              .of("%s=%s:%d".formatted(self.node(), self.address(), role.raftPort()), master.file())
              .withInstruction(
                  "correct its configuration or, if it has moved, run this on every master with that master's configuration: {command}"));
    }
    consensus.moveMembers(master.raftDirectory(), List.of(self));
  }

  private static RaftMember parse(String move, Map<String, RaftMember> members)
      throws StorageException {
    var parts = MOVE.matcher(move);
    if (!parts.matches()) {
      throw new StorageException.InvalidArgument(
          "invalid move '%s'; expected NAME=HOST[:PORT[:RAFT_PORT]], with an IPv6 address in brackets"
              .formatted(move));
    }
    var old = members.get(parts.group(1));
    if (old == null) {
      throw new StorageException.InvalidArgument(
          "master '%s' does not exist; this master knows %s"
              .formatted(parts.group(1), members.keySet()));
    }
    return new RaftMember(
        old.node(),
        endpoint(parts.group(2), parts.group(3), old.address()),
        endpoint(parts.group(2), parts.group(4), old.raftAddress()));
  }

  private static String endpoint(String host, @Nullable String port, String old)
      throws StorageException {
    int number = Integer.parseInt(port == null ? old.substring(old.lastIndexOf(':') + 1) : port);
    if (number < 1 || number > MAX_PORT) {
      throw new StorageException.InvalidArgument(
          "invalid port %d; must be between 1 and %d".formatted(number, MAX_PORT));
    }
    return host + ":" + number;
  }

  private static void requireDistinct(Collection<RaftMember> members) throws StorageException {
    var seen = new HashSet<String>();
    for (var member : members) {
      for (var address : List.of(member.address(), member.raftAddress())) {
        if (!seen.add(address)) {
          throw new StorageException.InvalidArgument(
              "%s would be used twice; give all masters that move in one command"
                  .formatted(address));
        }
      }
    }
  }

  /// A master that was copied instead of moved could vote twice, once from each address.
  private static void requireLeft(ClusterAdminClient client, RaftMember old, RaftMember moved)
      throws IOException {
    if (isSame(old.address(), moved.address())) {
      return;
    }
    var process = probe(client, old);
    if (process.isPresent() && !process.equals(probe(client, moved))) {
      throw new StorageException.Busy(
          "master %s is still running at %s; stop it first".formatted(old.node(), old.address()));
    }
  }

  /// Identifies the process that answers as this member, if any.
  private static Optional<RpcHandshake> probe(ClusterAdminClient client, RaftMember member)
      throws IOException {
    try {
      var reply = client.call(member.address(), new ClusterAdminRequest.GetLeader(), PROBE_TIMEOUT);
      return reply.node().equals(member.node())
          ? Optional.of(client.handshake(member.address(), PROBE_TIMEOUT))
          : Optional.empty();
    } catch (ClusterException _) {
      return Optional.empty(); // the address is gone, or belongs to another service now
    }
  }

  private static boolean isSame(String address, String other) {
    try {
      return address.equals(other)
          || NodeAddressResolver.resolve(address).equals(NodeAddressResolver.resolve(other));
    } catch (UnknownHostException _) {
      return false; // a name that no longer resolves has changed
    }
  }
}
