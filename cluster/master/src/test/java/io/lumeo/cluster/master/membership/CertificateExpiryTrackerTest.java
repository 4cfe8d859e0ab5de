package io.lumeo.cluster.master.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.master.MasterFixture;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.PeerIdentity.Role;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import io.lumeo.cluster.protocol.status.PendingRenewal;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CertificateExpiryTrackerTest {
  private static final PeerIdentity NODE = new PeerIdentity(Role.GATEWAY, "g");

  private final MasterFixture master = new MasterFixture();
  private final CertificateExpiryTracker tracker = new CertificateExpiryTracker(master.term);
  private final Instant expiredAt = master.term.loop().now().minusSeconds(1);

  @Test
  void anApprovalIsForOneKeyAndACopyIsUselessAfterTheRenewal() {
    assertThat(master.failure(ask(NODE, "real"))).isEqualTo(Code.BUSY);
    var real = pending().getFirst();
    assertThat(real.contested()).isFalse();
    assertThat(master.failure(ask(NODE, "thief"))).isEqualTo(Code.BUSY);
    assertThat(pending()).hasSize(2).allMatch(PendingRenewal::contested);

    master.await(approve(real));

    assertThat(master.failure(ask(NODE, "thief"))).isEqualTo(Code.BUSY);
    master.await(ask(NODE, "real"));
    report(NODE, 365);
    assertThat(master.failure(ask(NODE, "thief"))).isEqualTo(Code.DENIED);
    assertThat(tracker.problems()).isEmpty();
  }

  @Test
  void aRevocationOverridesAnApproval() {
    master.failure(ask(NODE, "key"));
    master.await(approve(pending().getFirst()));
    revoke(NODE);
    assertThat(master.failure(ask(NODE, "key"))).isEqualTo(Code.DENIED);
  }

  @Test
  void mastersAndAdministratorsCannotAsk() {
    assertThat(master.failure(ask(PeerIdentity.FIRST_ADMIN, "key"))).isEqualTo(Code.DENIED);
    assertThat(master.failure(ask(new PeerIdentity(Role.MASTER, "m"), "key")))
        .isEqualTo(Code.DENIED);
  }

  @Test
  void requestsAreLimitedAndTimeOut() {
    for (int i = 0; i < 20; i++) {
      master.failure(ask(NODE, "key" + i));
    }
    var all = pending();
    assertThat(all).hasSize(8);

    master.passMillis(11_000);

    assertThat(master.failure(approve(all.getFirst()))).isEqualTo(Code.NOT_FOUND);
  }

  @Test
  void anExpiryIsAnnouncedUntilTheRenewalOrRevocation() {
    report(NODE, 365);
    report(PeerIdentity.FIRST_ADMIN, 365);
    assertThat(tracker.problems()).isEmpty();

    master.jumpDays(310);
    assertThat(tracker.problems())
        .extracting(Problem::code)
        .containsExactly(
            ProblemCode.ADMIN_CERTIFICATE_EXPIRING, ProblemCode.NODE_CERTIFICATE_EXPIRING);

    report(NODE, 675);
    revoke(PeerIdentity.FIRST_ADMIN);
    assertThat(tracker.problems()).isEmpty();
  }

  private CompletableFuture<?> ask(PeerIdentity peer, String key) {
    return tracker.requireApproval(new EnrolledPeer(peer, 0), expiredAt, key, "192.0.2.1");
  }

  private CompletableFuture<?> approve(PendingRenewal renewal) {
    return tracker.handle(new ClusterAdminRequest.ApproveRenewals(List.of(renewal.id())));
  }

  private List<PendingRenewal> pending() {
    return ((ClusterAdminRequest.PendingRenewalList)
            tracker.handle(new ClusterAdminRequest.ListPendingRenewals()).join())
        .renewals();
  }

  private void report(PeerIdentity peer, int days) {
    master.await(
        tracker.handle(
            new ClusterAdminRequest.ReportCertificate(
                peer, expiredAt.plus(Duration.ofDays(days)))));
  }

  private void revoke(PeerIdentity peer) {
    master.await(master.term.commit(new ClusterMetadataCommand.RevokePeer(peer)));
  }
}
