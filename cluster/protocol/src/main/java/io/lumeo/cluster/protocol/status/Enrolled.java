package io.lumeo.cluster.protocol.status;

import io.lumeo.cluster.protocol.Peer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.zip.CRC32C;

/// A node or administrator that has joined with a token, or whose certificates were revoked.
///
/// @param revocations how often they were. A certificate bears the count at which its holder
///   joined, also after renewals, and is refused once this one is higher. So a name can join again,
///   and no clock has a say.
public record Enrolled(Peer peer, int revocations) {
  /// A checksum of the revocations in a list, by which two ends learn that they have the same. A
  /// sum would not do, as masters that were restored from a backup may know fewer. Always below -1.
  public static long digest(List<Enrolled> all) {
    var checksum = new CRC32C();
    all.stream()
        .filter(each -> each.revocations > 0)
        .map(each -> each.peer.role().name() + " " + each.peer.id() + " " + each.revocations + "\n")
        .forEach(line -> checksum.update(line.getBytes(StandardCharsets.UTF_8)));
    return -2 - checksum.getValue();
  }
}
