package io.lumeo.cluster.protocol;

import org.jspecify.annotations.Nullable;

/// How a node gets its certificate from a master. Keys are in PEM.
public sealed interface JoinRequest extends Request<JoinRequest.Issued> {
  /// Spends a token. A repeat with the same node and key succeeds.
  record Join(String secret, Peer node, String publicKey) implements JoinRequest {}

  /// Asks for a new certificate for the sender.
  ///
  /// @param revocations what its present certificate bears; see
  ///   [io.lumeo.cluster.protocol.status.Enrolled]
  record Reissue(String publicKey, int revocations) implements JoinRequest {}

  /// A new certificate.
  ///
  /// @param certificate in PEM
  /// @param authorityKey for a master, which issues certificates too: the authority's key in PEM
  record Issued(String certificate, @Nullable String authorityKey) {}
}
