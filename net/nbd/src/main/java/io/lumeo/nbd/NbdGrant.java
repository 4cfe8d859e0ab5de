package io.lumeo.nbd;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// The permission of a restricted client to open one export. Clients with a certificate and other
/// users of a [shared socket][io.lumeo.nbd.server.NbdServer.Builder#listenShared] are restricted.
///
/// @param uuid identifies the export across renames
/// @param export its name
/// @param principal `user:NAME`, `group:NAME`, or `key:` and the SHA-256 of a public key in hex
/// @param grantee the principal's name for messages
/// @param expires null if it does not expire
public record NbdGrant(
    String uuid,
    String export,
    String principal,
    String grantee,
    boolean readOnly,
    @Nullable Instant expires) {
  /// Whether the grant has expired at `now`.
  public boolean isExpired(Instant now) {
    return expires != null && now.isAfter(expires);
  }

  /// Whether it permits everything that `other` does, regardless of expiry.
  public boolean covers(NbdGrant other) {
    return uuid.equals(other.uuid) && (other.readOnly || !readOnly);
  }
}
