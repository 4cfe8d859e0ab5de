package io.lumeo.cluster.network;

import io.lumeo.block.StorageException;
import io.lumeo.certificates.PemCodec;
import io.lumeo.cluster.protocol.CertificateAuthorizer;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;

/// A master's handler that issues certificates for join tokens and renewals. It delegates other
/// requests, and applies a revocation locally before replying.
public final class CertificateService implements RpcHandler {
  private static final System.Logger LOG = System.getLogger(CertificateService.class.getName());

  /// Limits guessing, since an unauthenticated client has few connections and one request at a
  /// time. Unlike a shared quota, it cannot be exhausted to lock out a node with a valid token.
  private static final Duration BAD_TOKEN_DELAY = Duration.ofSeconds(1);

  private final EventLoop loop;
  private final CertificateAuthority ca;
  private final RevocationList revoked;
  private final CertificateAuthorizer authorizer;
  private final RpcHandler delegate;

  public CertificateService(
      EventLoop loop,
      CertificateAuthority ca,
      NodeCredentials own,
      CertificateAuthorizer authorizer,
      RpcHandler delegate) {
    this.loop = loop;
    this.ca = ca;
    this.revoked = own.revoked();
    this.authorizer = authorizer;
    this.delegate = delegate;
  }

  @Override
  public CompletableFuture<? extends Record> handle(PeerIdentity from, ClusterRequest<?> request) {
    if (request instanceof ClusterAdminRequest.Revoke revocation) {
      return revoke(from, revocation);
    }
    if (request instanceof ClusterAdminRequest.GetStatus) {
      return delegate
          .handle(from, request)
          .thenApply(ClusterStatus.class::cast)
          .thenApply(
              status -> status.withAddedProblems(ca.validityProblem(loop.now()).stream().toList()));
    }
    if (!(request instanceof JoinRequest joinRequest)) {
      return delegate.handle(from, request);
    }
    try {
      return switch (joinRequest) {
        case JoinRequest.Join join -> join(join);
        case JoinRequest.RenewCertificate renewal -> renew(from, renewal);
        case JoinRequest.RenewExpiredCertificate renewal -> renewExpired(from, renewal);
        case JoinRequest.IssueNbdServerCertificate server ->
            issueForNbd(
                now -> ca.forNbd().issueServerCertificate(server.publicKey(), server.names(), now));
        case JoinRequest.IssueNbdClientCertificate client ->
            issueForNbd(now ->
                ca.forNbd()
                    .issueClientCertificate(
                        client.publicKey(), client.client(), client.validFor(), now));
      };
    } catch (GeneralSecurityException _) {
      return ClusterException.failure(
          ClusterException.Code.INVALID, "invalid public key: expected an EC key in PEM format");
    } catch (ClusterException invalid) {
      return CompletableFuture.failedFuture(invalid);
    }
  }

  private CompletableFuture<? extends Record> revoke(
      PeerIdentity from, ClusterAdminRequest.Revoke request) {
    try {
      CertificateSubject.validate(request.peer());
    } catch (ClusterException invalid) {
      return CompletableFuture.failedFuture(invalid);
    }
    if (from.role() == PeerIdentity.Role.ADMIN && from.equals(request.peer())) {
      return ClusterException.failure(
          ClusterException.Code.REFUSED,
          "%s cannot revoke its own certificate; ask another administrator to revoke it"
              .formatted(from.id()));
    }
    return delegate
        .handle(from, request)
        .thenApply(ClusterAdminRequest.EnrolledPeerList.class::cast)
        .thenApply(reply -> {
          revoked.add(reply.enrolled());
          return reply;
        });
  }

  /// Validates the request first, so that an invalid request does not consume the token.
  private CompletableFuture<JoinRequest.CertificateReply> join(JoinRequest.Join join)
      throws GeneralSecurityException, ClusterException {
    CertificateSubject.validate(join.node());
    var key = PemCodec.publicKey(join.publicKey());
    return authorizer
        .redeemToken(Sha256.hex(join.secret()), join.node(), Sha256.hex(key.getEncoded()))
        .exceptionallyCompose(thrown -> failAfterDelay(ClusterException.of(thrown)))
        .thenCompose(holder -> issue(holder, key));
  }

  private CompletableFuture<JoinRequest.CertificateReply> renew(
      PeerIdentity from, JoinRequest.RenewCertificate request) throws GeneralSecurityException {
    var key = PemCodec.publicKey(request.publicKey());
    return authorizer
        .authorizeRenewal()
        .thenCompose(_ -> issue(new EnrolledPeer(from, request.revocations()), key));
  }

  /// The new certificate has the revocation count of the old one, so no approval undoes a
  /// revocation.
  private CompletableFuture<JoinRequest.CertificateReply> renewExpired(
      PeerIdentity from, JoinRequest.RenewExpiredCertificate request) {
    return loop.runBlocking(() -> ExpiredCertificateProof.verify(request, ca.certificate()))
        .thenCompose(proof ->
            authorizer
                .requireApproval(
                    proof.subject().holder(),
                    proof.expiredAt(),
                    Sha256.hex(proof.newKey().getEncoded()),
                    from.id())
                .thenCompose(_ -> issue(proof.subject().holder(), proof.newKey())))
        .exceptionallyCompose(thrown -> failAfterDelay(ClusterException.of(thrown)));
  }

  private interface NbdSigner {
    String sign(Instant now) throws IOException;
  }

  private CompletableFuture<JoinRequest.CertificateReply> issueForNbd(NbdSigner signer) {
    var now = loop.now();
    return authorizer
        .authorizeRenewal()
        .thenCompose(_ -> loop.runBlocking(() -> sign(signer, now)));
  }

  private static JoinRequest.CertificateReply sign(NbdSigner signer, Instant now)
      throws IOException {
    try {
      return new JoinRequest.CertificateReply(signer.sign(now), null);
    } catch (StorageException.Refused e) {
      throw new ClusterException(
          e instanceof StorageException.InvalidArgument
              ? ClusterException.Code.INVALID
              : ClusterException.Code.REFUSED,
          String.valueOf(e.getMessage()));
    }
  }

  private <T> CompletableFuture<T> failAfterDelay(ClusterException failure) {
    var result = new CompletableFuture<T>();
    loop.schedule(
        failure.code() == ClusterException.Code.DENIED ? BAD_TOKEN_DELAY : Duration.ZERO,
        () -> result.completeExceptionally(failure));
    return result;
  }

  private CompletableFuture<JoinRequest.CertificateReply> issue(
      EnrolledPeer holder, PublicKey key) {
    var node = holder.peer();
    LOG.log(
        System.Logger.Level.INFO,
        "issuing a certificate to %s %s"
            .formatted(JsonRecordMapper.enumName(node.role()), node.id()));
    var now = loop.now();
    return loop.runBlocking(() -> {
      try {
        return ca.issue(holder, key, now);
      } catch (GeneralSecurityException e) {
        throw new ClusterException(
            ClusterException.Code.INVALID,
            "cannot issue a certificate for this key: " + e.getMessage());
      }
    });
  }
}
