package io.lumeo.cluster.protocol.status;

import io.lumeo.cluster.protocol.PeerIdentity;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.zip.CRC32C;

/// A node or administrator that has joined with a token, or whose certificates were revoked.
///
/// @param revocations the revocation count. A certificate records the count at the time its holder
///   joined, even after renewals, and is rejected once the count is higher. A name can therefore
///   rejoin, and revocation does not depend on clocks.
public record EnrolledPeer(PeerIdentity peer, int revocations) {
  /// Returns a checksum of the revocations in a list, so that two nodes can compare their lists. A
  /// total would not suffice, because restored masters may know fewer revocations. Always below -1.
  public static long digest(List<EnrolledPeer> all) {
    var checksum = new CRC32C();
    all.stream()
        .filter(each -> each.revocations > 0)
        .map(each -> each.peer.role().name() + " " + each.peer.id() + " " + each.revocations + "\n")
        .forEach(line -> checksum.update(line.getBytes(StandardCharsets.UTF_8)));
    return -2 - checksum.getValue();
  }
}
