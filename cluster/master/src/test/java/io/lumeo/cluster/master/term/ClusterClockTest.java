package io.lumeo.cluster.master.term;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.master.MasterFixture;
import io.lumeo.cluster.master.membership.NodeEnrollmentService;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.PeerIdentity.Role;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.problem.ProblemCode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterClockTest {
  private final MasterFixture master = new MasterFixture();
  private final ClusterClock clock = new ClusterClock(master.term);

  @BeforeEach
  void recordTheTime() {
    refresh();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 60, 3650, -1, -20_000})
  void theNextLeaderDistrustsAWrongDateUntilItIsCorrected(int days) {
    var before = clock.now().wall().minusSeconds(2);
    master.jumpDays(days);
    refresh();

    var next = new ClusterClock(master.term);
    assertThat(next.problem().orElseThrow().code())
        .isEqualTo(days == 1 ? ProblemCode.EXPIRY_DELAYED : ProblemCode.CLOCK_JUMPED);
    assertThat(next.timeOf(new ClusterFileChange.Purge(1))).isBefore(before.plusSeconds(60));
    assertThat(next.timeOf(new ClusterFileChange.Delete("a", FilePrecondition.NONE)))
        .isAfter(before);

    master.jumpDays(-days);
    assertThat(next.problem()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"3,true", "8,false", "-1,false"})
  void onlyAShortShutdownIsAcceptedAfterADay(int days, boolean accepted) {
    master.jumpDays(days);
    master.passMillis(Duration.ofHours(23).toMillis());
    refresh();
    var next = new ClusterClock(master.term);
    assertThat(next.now().isTrusted()).isFalse();

    master.passMillis(Duration.ofHours(2).toMillis());

    assertThat(next.now().isTrusted()).isEqualTo(accepted);
  }

  @Test
  void anAdministratorAcceptsOnlyTheTimeThatWasShown() {
    var shown = clock.now().wall();
    master.jumpDays(400);
    assertThat(master.failure(clock.accept(shown))).isEqualTo(Code.REFUSED);

    master.await(clock.accept(clock.now().wall()));

    assertThat(new ClusterClock(master.term).now().isTrusted()).isTrue();
  }

  @Test
  void correctingTheClockDoesNotExtendAToken() {
    master.jumpDays(60);
    addToken("early");
    master.jumpDays(-60);
    assertThat(master.failure(redeem("early"))).isEqualTo(Code.DENIED);

    addToken("fresh");
    master.await(redeem("fresh"));
  }

  @Test
  void noCertificateIsRenewedWhileTheClockIsSetBack() {
    var enrollment = new NodeEnrollmentService(master.term, clock);
    master.await(enrollment.authorizeRenewal());
    master.jumpDays(-400);
    assertThat(master.failure(enrollment.authorizeRenewal())).isEqualTo(Code.REFUSED);
  }

  private void addToken(String hash) {
    master.await(
        new NodeEnrollmentService(master.term, clock)
            .addToken(new ClusterAdminRequest.AddToken(hash, Role.ADMIN, Duration.ofHours(1))));
  }

  private CompletableFuture<?> redeem(String hash) {
    return new NodeEnrollmentService(master.term, clock)
        .redeem(
            new ClusterMetadataCommand.RedeemToken(
                hash, PeerIdentity.FIRST_ADMIN, "key", clock.now().wall()));
  }

  private void refresh() {
    clock.refresh();
    master.passMillis(200);
  }
}
