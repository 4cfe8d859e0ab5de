package io.lumeo.cluster.consensus;

import io.lumeo.cluster.consensus.workaround.PeerAddressReplacer;
import io.lumeo.cluster.protocol.RaftVoters;
import io.lumeo.cluster.protocol.ReplicatedLog.RaftMember;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpcWithProxy;
import org.apache.ratis.util.PeerProxyMap;
import org.jspecify.annotations.Nullable;

/// Connects Ratis to the members' latest addresses. Thread-safe.
final class RaftPeerRouter {
  private record CachedVoters(
      RaftConfiguration configuration, List<RaftMember> moved, RaftVoters voters) {}

  private final RaftServer.Division division;
  private final MovedMembersFile file;
  private final PeerProxyMap<?> proxies;
  private final Map<String, String> routes = new ConcurrentHashMap<>();
  private volatile List<RaftMember> moved;
  private volatile @Nullable CachedVoters cached;

  /// Must be created before the server starts.
  RaftPeerRouter(RaftServer.Division division, Path directory, String cluster) throws IOException {
    this.division = division;
    file = new MovedMembersFile(directory);
    proxies = ((RaftServerRpcWithProxy<?, ?>) division.getRaftServer().getServerRpc()).getProxies();
    moved = file.read();
    connect(MovedMembersFile.apply(moved, RaftMembership.readLatest(directory, cluster)));
  }

  /// Returns the voters at their latest addresses. They are cached, because every read needs them.
  @SuppressWarnings("ReferenceEquality") // equal configurations may differ in their addresses
  RaftVoters voters() {
    var configuration = division.getRaftConf();
    var addresses = moved;
    var last = cached;
    if (last == null || last.configuration() != configuration || !last.moved().equals(addresses)) {
      var voters =
          new RaftVoters(
              members(configuration.getCurrentPeers()), members(configuration.getPreviousPeers()));
      last = new CachedVoters(configuration, addresses, voters);
      cached = last;
    }
    return last.voters();
  }

  /// Converts peers to members at their latest addresses.
  List<RaftMember> members(Collection<RaftPeer> peers) {
    return MovedMembersFile.apply(moved, RaftMembership.fromPeers(peers));
  }

  /// Returns the Raft address to which requests for a peer go.
  String addressOf(RaftPeer peer) {
    return routes.getOrDefault(peer.getId().toString(), peer.getAddress());
  }

  /// Follows changes to the file and to the configuration. Blocks.
  synchronized void refresh() throws IOException {
    var configuration = division.getRaftConf();
    moved = file.retain(node -> configuration.getPeer(RaftPeerId.valueOf(node)) != null);
    connect(members(configuration.getCurrentPeers()));
  }

  /// Sends all further requests for these members to their addresses. Blocks.
  synchronized void connect(List<RaftMember> members) throws IOException {
    for (var peer : RaftMembership.toPeers(members)) {
      var previous = routes.put(peer.getId().toString(), peer.getAddress());
      if (previous == null) {
        proxies.resetProxy(peer.getId());
        PeerAddressReplacer.replace(proxies, peer);
      } else if (!previous.equals(peer.getAddress())) {
        try (var _ = proxies.getProxy(peer.getId())) {
          PeerAddressReplacer.replace(proxies, peer);
        }
      }
    }
  }
}
