package io.lumeo.cluster.network;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.regex.Pattern;

/// Resolves node addresses of the form `host:port`, with IPv6 addresses in brackets.
public final class NodeAddressResolver {
  private static final Pattern ADDRESS = Pattern.compile("(\\[[^]]+]|[^:\\s]+):(\\d{1,5})");

  private NodeAddressResolver() {}

  /// Parses and resolves an address. May block.
  ///
  /// @throws UnknownHostException if the address is malformed or the host is unknown
  public static InetSocketAddress resolve(String address) throws UnknownHostException {
    var parts = ADDRESS.matcher(address);
    if (!parts.matches() || Integer.parseInt(parts.group(2)) > 0xffff) {
      throw new UnknownHostException("invalid address '%s': expected host:port".formatted(address));
    }
    return new InetSocketAddress(
        InetAddress.getByName(parts.group(1)), Integer.parseInt(parts.group(2)));
  }
}
