package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.cluster.protocol.Service;
import io.lumeo.storage.Records;
import io.lumeo.storage.Sha256;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.util.concurrent.CompletableFuture;

/// The part of a master's service that issues certificates: for a token, and as a renewal. Other
/// requests are passed on.
public final class CertificateService implements Service {
  private static final System.Logger LOG = System.getLogger(CertificateService.class.getName());

  /// The masters' record of tokens.
  public interface Tokens {
    /// Succeeds if the token is good for this node, or was spent by the same node and key.
    CompletableFuture<Done> spend(String secretHash, Peer node, String keyHash);
  }

  private final EventLoop loop;
  private final CertificateAuthority authority;
  private final Tokens tokens;
  private final Service others;

  public CertificateService(
      EventLoop loop, CertificateAuthority authority, Tokens tokens, Service others) {
    this.loop = loop;
    this.authority = authority;
    this.tokens = tokens;
    this.others = others;
  }

  @Override
  public CompletableFuture<? extends Record> handle(Peer from, Request<?> request) {
    if (!(request instanceof JoinRequest asked)) {
      return others.handle(from, request);
    }
    try {
      return switch (asked) {
        case JoinRequest.Join join -> join(join);
        case JoinRequest.Reissue reissue -> issue(from, Pem.publicKey(reissue.publicKey()));
      };
    } catch (GeneralSecurityException _) {
      return ClusterException.failure(
          ClusterException.Code.INVALID, "the public key is no EC key in PEM");
    } catch (ClusterException invalid) {
      return CompletableFuture.failedFuture(invalid);
    }
  }

  /// Checks all else first, so that a mistake does not cost the token.
  private CompletableFuture<JoinRequest.Issued> join(JoinRequest.Join join)
      throws GeneralSecurityException, ClusterException {
    Subject.check(join.node());
    var key = Pem.publicKey(join.publicKey());
    return tokens
        .spend(Sha256.hex(join.secret()), join.node(), Sha256.hex(key.getEncoded()))
        .thenCompose(_ -> issue(join.node(), key));
  }

  private CompletableFuture<JoinRequest.Issued> issue(Peer node, PublicKey key) {
    LOG.log(
        System.Logger.Level.INFO,
        "issuing a certificate to %s %s".formatted(Records.word(node.role()), node.id()));
    var now = loop.now();
    return loop.blocking(() -> {
      try {
        return authority.issue(node, key, now);
      } catch (GeneralSecurityException e) {
        throw new ClusterException(
            ClusterException.Code.INVALID,
            "no certificate can be made for that key: " + e.getMessage());
      }
    });
  }
}
