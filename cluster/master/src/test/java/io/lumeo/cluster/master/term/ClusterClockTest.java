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
import io.lumeo.problem.Severity;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterClockTest {
  private static final ClusterFileChange PURGE = new ClusterFileChange.Purge(1);
  private static final ClusterFileChange DELETE =
      new ClusterFileChange.Delete("a", FilePrecondition.NONE);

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
    assertThat(next.timeOf(PURGE)).isBefore(before.plusSeconds(60));
    assertThat(next.timeOf(DELETE)).isAfter(before);

    master.jumpDays(-days);
    assertThat(next.problem()).isEmpty();
  }

  @Test
  void smallStepsDoNotEndARetention() {
    var until = clock.timeOf(DELETE).plus(Duration.ofDays(1));
    for (int i = 0; i < 6; i++) {
      master.jump(Duration.ofHours(5));
      refresh();
    }
    assertThat(clock.timeOf(PURGE)).isBefore(until);
  }

  /// A new leader may have another wall clock, and its predecessor may not have saved the time.
  @Test
  void noSequenceOfStepsGainsMoreThanSixHours() {
    long seed = Long.getLong("seed", 66);
    var random = new Random(seed);
    for (int history = 0; history < 30; history++) {
      var leader = new ClusterClock(master.term);
      var confirmed = leader.now().wall();
      long startNanos = master.term.nanos();
      master.await(leader.accept(confirmed));
      // The earliest date given to anything, less the time that had really elapsed by then.
      var origin = confirmed;
      int maxMinutes = List.of(10, 300, 9000).get(history % 3);
      int direction = random.nextBoolean() ? 1 : -1;
      for (int step = 0; step < 400; step++) {
        switch (random.nextInt(5)) {
          case 0 -> leader = new ClusterClock(master.term);
          case 1 -> master.passMillis(random.nextInt(120_000));
          case 2 -> direction *= random.nextInt(20) == 0 ? -1 : 1;
          default ->
              master.jump(Duration.ofMinutes(random.nextInt(maxMinutes)).multipliedBy(direction));
        }
        if (random.nextBoolean()) {
          refresh(leader);
        }
        var elapsed = Duration.ofNanos(master.term.nanos() - startNanos);
        origin = Collections.min(List.of(origin, leader.timeOf(DELETE).minus(elapsed)));
        assertThat(leader.timeOf(PURGE))
            .as("seed %d, history %d, step %d", seed, history, step)
            .isBefore(origin.plus(elapsed).plus(Duration.ofHours(6)));
      }
    }
  }

  @Test
  void waitingDoesNotConfirmAJump() {
    var start = clock.now().wall();
    master.jumpDays(6);
    master.passMillis(Duration.ofHours(25).toMillis());
    refresh();

    assertThat(new ClusterClock(master.term).timeOf(PURGE))
        .isBefore(start.plus(Duration.ofHours(26)));
  }

  /// Each week has an election or a reboot, and NTP steps the clock by a week's drift.
  @ParameterizedTest
  @CsvSource({"-100,0", "100,0", "0,60", "100,600"})
  void tenYearsOfOrdinaryOperationNeedNoConfirmation(int driftPpm, int uncountedSeconds) {
    for (int week = 0; week < 520; week++) {

      master.jump(Duration.ofDays(7).multipliedBy(driftPpm).dividedBy(1_000_000));
      master.jump(Duration.ofSeconds(uncountedSeconds));
      var leader = new ClusterClock(master.term);
      master.passMillis(60_000);
      refresh(leader);

      assertThat(leader.problem().stream()).allMatch(it -> it.severity() == Severity.INFO);
      assertThat(leader.expiryTime()).isPresent();
    }
  }

  @Test
  void readsTheTimeThatTheLastReleaseSaved() {
    long seconds = clock.now().wall().getEpochSecond();
    master.jumpDays(2);
    master.await(
        master.term.setProperty(
            "clock/state", "%016x %016x %016x".formatted(seconds + 2 * 86_400, seconds, 86_399)));

    assertThat(new ClusterClock(master.term).timeOf(PURGE))
        .isEqualTo(Instant.ofEpochSecond(seconds));
  }

  @Test
  void expiryContinuesByTheCountedTimeAfterAWeekendShutdown() {
    var start = clock.now().wall();
    master.jumpDays(2);
    master.passMillis(1000);
    assertThat(clock.expiryTime().orElseThrow()).isStrictlyBetween(start, start.plusSeconds(2));

    master.jumpDays(6);
    assertThat(clock.expiryTime()).isEmpty();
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
    refresh(clock);
  }

  private void refresh(ClusterClock leader) {
    leader.refresh();
    master.passMillis(200);
  }
}
