package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.common.TcpPorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;

/// Checks whether TCP ports are free by binding them briefly.
public final class PortChecker {
  private PortChecker() {}

  /// Whether a server could listen there now.
  public static boolean isFree(String address, int port) {
    return bindError(address, port).isEmpty();
  }

  /// Checks the ports of a node.
  ///
  /// @throws StorageException.Busy if one cannot be bound
  public static void requireFree(NodeConfiguration node) throws StorageException {
    requireFree(node, "port", node.port());
    if (node.role() instanceof NodeConfiguration.MasterConfig master) {
      requireFree(node, "raft_port", master.raftPort());
    }
  }

  private static void requireFree(NodeConfiguration node, String key, int port)
      throws StorageException {
    var reason = bindError(node.listen(), port);
    if (reason.isPresent()) {
      throw new StorageException.Busy(
          ("%s cannot listen on %s:%d: %s; free the port, or check 'address' and '%s' in"
                  + " its configuration%s")
              .formatted(
                  node.id(),
                  node.listen(),
                  port,
                  reason.get(),
                  key,
                  node.listen().equals("127.0.0.1")
                      ? "; another node also takes its port on localhost, unless it has 'listen'"
                      : ""));
    }
  }

  private static Optional<String> bindError(String address, int port) {
    try {
      TcpPorts.requireBindable(new InetSocketAddress(address, port));
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }
}
