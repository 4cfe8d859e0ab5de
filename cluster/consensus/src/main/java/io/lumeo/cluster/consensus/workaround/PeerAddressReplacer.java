package io.lumeo.cluster.consensus.workaround;

import java.util.List;
import java.util.Map;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.util.PeerProxyMap;

/// Changes the address at which Ratis reaches a member.
///
/// Ratis keeps the first address that it sees for a name, even one from an old log entry or of a
/// removed member. It has no API to replace it, so this class removes the entry by reflection.
public final class PeerAddressReplacer {
  private PeerAddressReplacer() {}

  /// The caller closes the connection to the former address.
  public static void replace(PeerProxyMap<?> proxies, RaftPeer peer) {
    var lock = field(proxies, "resetLock");
    synchronized (lock) {
      ((Map<?, ?>) field(proxies, "peers")).remove(peer.getId());
      proxies.addRaftPeers(List.of(peer));
    }
  }

  private static Object field(PeerProxyMap<?> proxies, String name) {
    try {
      var field = PeerProxyMap.class.getDeclaredField(name);
      field.setAccessible(true);
      return field.get(proxies);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("this version of Ratis has no field PeerProxyMap." + name, e);
    }
  }
}
