package io.lumeo.cluster.master.membership;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.status.Enrolled;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Authorizes the issuing and revocation of certificates.
public record Enrollments(Term term) {
  /// Redeems a token. Callers are unauthenticated, so an invalid token must not reach the log. It
  /// is checked again afterwards, because a revocation may have been applied right after it.
  public CompletableFuture<Enrolled> spend(Command.SpendToken command) {
    return check(command).thenCompose(_ -> term.commit(command)).thenCompose(_ -> check(command));
  }

  public CompletableFuture<AdminRequest.Enrollments> revoke(Peer peer) {
    if (peer.role() == Peer.Role.MASTER
        && members().stream().anyMatch(member -> member.node().equals(peer.id()))) {
      return ClusterException.failure(
          ClusterException.Code.REFUSED,
          "master %s is still a member; remove it, which also revokes its certificate"
              .formatted(peer.id()));
    }
    return term.commit(new Command.Revoke(peer)).thenApply(_ -> list(-1));
  }

  public AdminRequest.Enrollments list(long knownRevocations) {
    var all = term.state().enrolled();
    return new AdminRequest.Enrollments(
        Enrolled.digest(all) == knownRevocations ? List.of() : all,
        members().stream().map(ReplicatedLog.Member::address).toList());
  }

  private CompletableFuture<Enrolled> check(Command.SpendToken command) {
    try {
      return completedFuture(new Enrolled(command.node(), term.state().checkToken(command)));
    } catch (ClusterException refusal) {
      return failedFuture(refusal);
    }
  }

  private List<ReplicatedLog.Member> members() {
    return term.log().status().members();
  }
}
