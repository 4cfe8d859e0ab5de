package io.lumeo.http;

import java.net.InetAddress;
import java.util.List;
import java.util.Set;

/// The reverse proxies whose forwarded client addresses are trusted.
public record Proxies(Set<InetAddress> addresses) {
  public static final String FORWARDED_FOR = "X-Forwarded-For";

  /// Returns the client's address. Each hop appends its peer, so the list is read from the end, and
  /// only as far as trusted proxies wrote it: the rest could be forged.
  ///
  /// @param peer the connection's remote address
  /// @param row the header values, each a comma-separated list of addresses
  public InetAddress asker(InetAddress peer, List<String> row) {
    var asker = peer;
    for (var said : List.of(String.join(",", row).split(",", -1)).reversed()) {
      if (!addresses.contains(asker)) {
        return asker;
      }
      try {
        asker = InetAddress.ofLiteral(said.strip());
      } catch (IllegalArgumentException nobody) {
        return asker;
      }
    }
    return asker;
  }
}
