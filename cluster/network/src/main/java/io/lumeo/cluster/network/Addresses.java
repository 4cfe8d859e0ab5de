package io.lumeo.cluster.network;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.regex.Pattern;

/// The addresses of nodes: `host:port`, with an IPv6 address in brackets.
public final class Addresses {
  private static final Pattern ADDRESS = Pattern.compile("(\\[[^]]+]|[^:\\s]+):(\\d{1,5})");

  private Addresses() {}

  /// Parses an address and looks its host up, which may block.
  ///
  /// @throws UnknownHostException if it is no address, or the host is not known
  public static InetSocketAddress resolve(String address) throws UnknownHostException {
    var parts = ADDRESS.matcher(address);
    if (!parts.matches() || Integer.parseInt(parts.group(2)) > 0xffff) {
      throw new UnknownHostException(
          "'%s' is no address; write it as host:port".formatted(address));
    }
    return new InetSocketAddress(
        InetAddress.getByName(parts.group(1)), Integer.parseInt(parts.group(2)));
  }
}
