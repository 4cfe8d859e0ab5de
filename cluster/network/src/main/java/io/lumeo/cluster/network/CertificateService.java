package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.cluster.protocol.Service;
import io.lumeo.cluster.protocol.status.Enrolled;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.JsonRecordMapper;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// A master's handler that issues certificates for join tokens and renewals. It delegates other
/// requests, and applies a revocation locally before replying.
public final class CertificateService implements Service {
  private static final System.Logger LOG = System.getLogger(CertificateService.class.getName());

  /// Limits guessing, since an unauthenticated client has few connections and one request at a
  /// time. Unlike a shared quota, it cannot be exhausted to lock out a node with a valid token.
  private static final Duration AFTER_BAD_TOKEN = Duration.ofSeconds(1);

  /// The masters' record of tokens.
  public interface Tokens {
    /// Succeeds if the token is valid for this node, or was redeemed by the same node and key.
    CompletableFuture<Enrolled> spend(String secretHash, Peer node, String keyHash);
  }

  private final EventLoop loop;
  private final CertificateAuthority authority;
  private final RevocationList revoked;
  private final Tokens tokens;
  private final Service others;

  public CertificateService(
      EventLoop loop,
      CertificateAuthority authority,
      Credentials own,
      Tokens tokens,
      Service others) {
    this.loop = loop;
    this.authority = authority;
    this.revoked = own.revoked();
    this.tokens = tokens;
    this.others = others;
  }

  @Override
  public CompletableFuture<? extends Record> handle(Peer from, Request<?> request) {
    if (request instanceof AdminRequest.Revoke revocation) {
      return revoke(from, revocation);
    }
    if (!(request instanceof JoinRequest asked)) {
      return others.handle(from, request);
    }
    try {
      return switch (asked) {
        case JoinRequest.Join join -> join(join);
        case JoinRequest.Reissue reissue ->
            issue(new Enrolled(from, reissue.revocations()), Pem.publicKey(reissue.publicKey()));
      };
    } catch (GeneralSecurityException _) {
      return ClusterException.failure(
          ClusterException.Code.INVALID, "invalid public key: expected an EC key in PEM format");
    } catch (ClusterException invalid) {
      return CompletableFuture.failedFuture(invalid);
    }
  }

  private CompletableFuture<? extends Record> revoke(Peer from, AdminRequest.Revoke request) {
    try {
      Subject.check(request.peer());
    } catch (ClusterException invalid) {
      return CompletableFuture.failedFuture(invalid);
    }
    if (from.role() == Peer.Role.ADMIN && from.equals(request.peer())) {
      return ClusterException.failure(
          ClusterException.Code.REFUSED,
          "%s cannot revoke its own certificate; let another administrator join and do it"
              .formatted(from.id()));
    }
    return others
        .handle(from, request)
        .thenApply(AdminRequest.Enrollments.class::cast)
        .thenApply(reply -> {
          revoked.add(reply.enrolled());
          return reply;
        });
  }

  /// Validates the request first, so that an invalid request does not consume the token.
  private CompletableFuture<JoinRequest.Issued> join(JoinRequest.Join join)
      throws GeneralSecurityException, ClusterException {
    Subject.check(join.node());
    var key = Pem.publicKey(join.publicKey());
    return tokens
        .spend(Sha256.hex(join.secret()), join.node(), Sha256.hex(key.getEncoded()))
        .exceptionallyCompose(thrown -> slowly(ClusterException.of(thrown)))
        .thenCompose(holder -> issue(holder, key));
  }

  private CompletableFuture<Enrolled> slowly(ClusterException failure) {
    var result = new CompletableFuture<Enrolled>();
    loop.schedule(
        failure.code() == ClusterException.Code.DENIED ? AFTER_BAD_TOKEN : Duration.ZERO,
        () -> result.completeExceptionally(failure));
    return result;
  }

  private CompletableFuture<JoinRequest.Issued> issue(Enrolled holder, PublicKey key) {
    var node = holder.peer();
    LOG.log(
        System.Logger.Level.INFO,
        "issuing a certificate to %s %s".formatted(JsonRecordMapper.enumName(node.role()), node.id()));
    var now = loop.now();
    return loop.blocking(() -> {
      try {
        return authority.issue(holder, key, now);
      } catch (GeneralSecurityException e) {
        throw new ClusterException(
            ClusterException.Code.INVALID,
            "cannot issue a certificate for this key: " + e.getMessage());
      }
    });
  }
}
