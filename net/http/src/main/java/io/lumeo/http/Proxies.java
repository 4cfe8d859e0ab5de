package io.lumeo.http;

import java.net.InetAddress;
import java.util.List;
import java.util.Set;

/// The trusted reverse proxies, whose forwarded client addresses are believed.
public record Proxies(Set<InetAddress> addresses) {
  public static final String FORWARDED_FOR = "X-Forwarded-For";

  /// The client's address. Each hop appends its peer, so the list is read from the end, and only as
  /// far as trusted proxies wrote it: the rest could be forged.
  ///
  /// @param peer at the other end of the connection
  /// @param row of addresses, parted by commas, in one header or several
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
