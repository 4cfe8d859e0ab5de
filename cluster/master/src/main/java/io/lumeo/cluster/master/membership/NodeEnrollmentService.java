package io.lumeo.cluster.master.membership;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.term.ClusterClock;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import io.lumeo.problem.RemedyAction;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Authorizes the issuing and revocation of certificates.
public record NodeEnrollmentService(LeaderTermContext term, ClusterClock clock) {
  private static final int MAX_TOKEN_DAYS = 3650;

  public CompletableFuture<Ack> addToken(ClusterAdminRequest.AddToken token) {
    if (!token.validFor().isPositive() || token.validFor().toDays() > MAX_TOKEN_DAYS) {
      return ClusterException.failure(
          ClusterException.Code.INVALID,
          "the token lifetime must be positive and at most %d days, for example 1h"
              .formatted(MAX_TOKEN_DAYS));
    }
    var expires = clock.refresh().wall().plus(token.validFor());
    return term.commit(
        new ClusterMetadataCommand.AddToken(token.secretHash(), token.role(), expires));
  }

  /// Redeems a token. Callers are unauthenticated, so an invalid token must not reach the log. It
  /// is checked again afterwards, because a revocation may have been applied right after it.
  public CompletableFuture<EnrolledPeer> redeem(ClusterMetadataCommand.RedeemToken command) {
    clock.refresh();
    return check(command).thenCompose(_ -> term.commit(command)).thenCompose(_ -> check(command));
  }

  /// See [io.lumeo.cluster.protocol.CertificateAuthorizer#authorizeRenewal].
  public CompletableFuture<Ack> authorizeRenewal() {
    return clock.isFarBehind()
        ? ClusterException.failure(
            ClusterException.Code.REFUSED,
            "the leader's clock was set back",
            RemedyAction.ACCEPT_CLOCK
                .of()
                .withInstruction("correct it, or confirm it with '{command}'"))
        : completedFuture(Ack.OK);
  }

  public CompletableFuture<ClusterAdminRequest.EnrolledPeerList> revoke(PeerIdentity peer) {
    if (peer.role() == PeerIdentity.Role.MASTER
        && members().stream().anyMatch(member -> member.node().equals(peer.id()))) {
      return ClusterException.failure(
          ClusterException.Code.REFUSED,
          ("master %s is still a member; remove it from the cluster, which also revokes its"
                  + " certificate")
              .formatted(peer.id()));
    }
    return term.commit(new ClusterMetadataCommand.RevokePeer(peer)).thenApply(_ -> list(-1));
  }

  public ClusterAdminRequest.EnrolledPeerList list(long knownRevocations) {
    return new ClusterAdminRequest.EnrolledPeerList(
        term.state().revocationDigest() == knownRevocations
            ? List.of()
            : term.state().enrolledPeers(),
        members().stream().map(ReplicatedLog.RaftMember::address).toList());
  }

  private CompletableFuture<EnrolledPeer> check(ClusterMetadataCommand.RedeemToken command) {
    try {
      return completedFuture(new EnrolledPeer(command.node(), term.state().checkToken(command)));
    } catch (ClusterException refusal) {
      return failedFuture(refusal);
    }
  }

  private List<ReplicatedLog.RaftMember> members() {
    return term.log().status().members();
  }
}
