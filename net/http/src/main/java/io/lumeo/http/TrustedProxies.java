package io.lumeo.http;

import java.net.InetAddress;
import java.util.List;
import java.util.Set;

/// The reverse proxies whose forwarded client addresses are trusted.
public record TrustedProxies(Set<InetAddress> addresses) {
  public static final String FORWARDED_FOR = "X-Forwarded-For";

  /// Returns the client's address. Each hop appends its peer, so the list is read from the end, and
  /// only as far as trusted proxies wrote it: the rest could be forged.
  ///
  /// @param peer the connection's remote address
  /// @param forwardedFor the header values, each a comma-separated list of addresses
  public InetAddress clientAddress(InetAddress peer, List<String> forwardedFor) {
    var client = peer;
    for (var hop : List.of(String.join(",", forwardedFor).split(",", -1)).reversed()) {
      if (!addresses.contains(client)) {
        return client;
      }
      try {
        client = InetAddress.ofLiteral(hop.strip());
      } catch (IllegalArgumentException malformed) {
        return client;
      }
    }
    return client;
  }
}
