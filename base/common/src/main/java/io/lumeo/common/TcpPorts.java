package io.lumeo.common;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;

/// Probes local TCP ports. Thread-safe.
public final class TcpPorts {
  private TcpPorts() {}

  /// Checks that a server with `SO_REUSEADDR` could listen on an address now.
  ///
  /// The probe binds but never listens. A child process that another thread is starting holds a
  /// copy of every descriptor for a moment, and a copy of a listening socket would keep the port
  /// from the server.
  ///
  /// @throws IOException if the address is in use or not of this machine
  public static void requireBindable(InetSocketAddress address) throws IOException {
    try (var probe = new Socket()) {
      probe.setReuseAddress(true);
      probe.bind(address);
    }
  }
}
