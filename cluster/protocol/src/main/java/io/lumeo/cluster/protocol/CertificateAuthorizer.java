package io.lumeo.cluster.protocol;

import io.lumeo.cluster.protocol.status.EnrolledPeer;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;

/// The leader's decisions on whether to issue a certificate. All fail with `NOT_LEADER` on a
/// follower.
public interface CertificateAuthorizer {
  /// Redeems a join token; idempotent for the same node and key. Fails with `DENIED` if the token
  /// is unknown, used, expired or for another role.
  CompletableFuture<EnrolledPeer> redeemToken(String secretHash, PeerIdentity node, String keyHash);

  /// Authorizes the renewal of a certificate. Fails with `REFUSED` while the clock is set back. An
  /// expired certificate might then appear valid, and the new one would expire early.
  CompletableFuture<Ack> authorizeRenewal();

  /// Succeeds once an administrator has approved a new key for the holder of an expired
  /// certificate.
  ///
  /// @param address the origin of the request
  CompletableFuture<Ack> requireApproval(
      EnrolledPeer holder, Instant expiredAt, String keyHash, String address);
}
