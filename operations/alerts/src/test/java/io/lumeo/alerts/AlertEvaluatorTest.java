package io.lumeo.alerts;

import static io.lumeo.alerts.EvaluatorHarness.down;
import static io.lumeo.alerts.EvaluatorHarness.latency;
import static io.lumeo.alerts.EvaluatorHarness.snapshot;
import static io.lumeo.alerts.EvaluatorHarness.up;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.alerts.AlertRule.Step;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.problem.Severity;
import io.lumeo.testing.SeededTest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class AlertEvaluatorTest {
  private final EvaluatorHarness harness = new EvaluatorHarness();

  @Test
  void eachStepAndResolutionNotifiesOnce() {
    harness.evaluate(up("db1"), snapshot(0.5));
    assertThat(harness.notifications()).isEmpty();
    harness.afterMinutes(2).evaluate(up("db1"), snapshot(0.71));
    assertThat(harness.notifications()).containsExactly("FIRING warning SnapshotFull");
    harness.afterMinutes(2).evaluate(up("db1"), snapshot(0.75));
    assertThat(harness.notifications()).isEmpty();
    harness.afterMinutes(2).evaluate(up("db1"), snapshot(0.80));
    assertThat(harness.notifications()).containsExactly("WORSE warning SnapshotFull");
    harness.afterMinutes(2).evaluate(up("db1"), snapshot(0.91));
    assertThat(harness.notifications()).containsExactly("WORSE critical SnapshotFull");
    harness.afterMinutes(2).evaluate(up("db1"), snapshot(0.2));
    assertThat(harness.notifications()).isEmpty();
    harness.afterMinutes(5).evaluate(up("db1"), snapshot(0.2));
    assertThat(harness.notifications()).containsExactly("RESOLVED critical SnapshotFull");
    harness.afterMinutes(5).evaluate(up("db1"), snapshot(0.2));
    assertThat(harness.notifications()).isEmpty();
  }

  @Test
  void briefConditionDoesNotNotify() {
    harness.evaluate(up("db1"), latency(0.3));
    assertThat(harness.state.alerts())
        .singleElement()
        .satisfies(alert -> assertThat(alert.phase()).isEqualTo(Alert.Phase.PENDING));
    harness.afterMinutes(4).evaluate(up("db1"), latency(0.3));
    harness.afterMinutes(1).evaluate(up("db1"), latency(0.01));
    assertThat(harness.notifications()).isEmpty();
    assertThat(harness.state.alerts()).isEmpty();
  }

  @Test
  void notifiesAfterHoldTime() {
    harness.evaluate(up("db1"), latency(0.1));
    harness.after(Duration.ofSeconds(299)).evaluate(up("db1"), latency(0.1));
    assertThat(harness.notifications()).isEmpty();
    harness.after(Duration.ofSeconds(1)).evaluate(up("db1"), latency(0.1));
    assertThat(harness.notifications()).containsExactly("FIRING warning LatencyHigh");
  }

  @Test
  void aValueBetweenTheThresholdAndItsMarginKeepsTheAlert() {
    harness.evaluate(up("db1"), snapshot(0.70));
    harness.notifications();
    for (var i = 0; i < 20; i++) {
      harness.afterMinutes(2).evaluate(up("db1"), snapshot(i % 2 == 0 ? 0.69 : 0.71));
    }
    assertThat(harness.notifications()).isEmpty();
    harness.afterMinutes(2).evaluate(up("db1"), snapshot(0.67));
    harness.afterMinutes(6).evaluate(up("db1"), snapshot(0.67));
    assertThat(harness.notifications()).containsExactly("RESOLVED warning SnapshotFull");
  }

  @Test
  void repeatsOnlyAfterRepeatInterval() {
    harness.evaluate(up("db1"), snapshot(0.75));
    harness.notifications();
    harness.after(Duration.ofHours(4).minusSeconds(1)).evaluate(up("db1"), snapshot(0.75));
    assertThat(harness.notifications()).isEmpty();
    harness.after(Duration.ofSeconds(1)).evaluate(up("db1"), snapshot(0.75));
    assertThat(harness.notifications()).containsExactly("STILL_FIRING warning SnapshotFull");
    harness.after(Duration.ofHours(1)).evaluate(up("db1"), snapshot(0.75));
    assertThat(harness.notifications()).isEmpty();
  }

  @Test
  void flappingIsDamped() {
    var turns = 0;
    for (var minute = 0; minute < 24 * 60; minute++) {
      var full = minute % 20 < 8;
      turns += minute % 20 == 8 ? 1 : 0;
      harness.afterMinutes(1).evaluate(up("db1"), snapshot(full ? 0.75 : 0.2));
    }
    assertThat(turns).isEqualTo(72);
    assertThat(harness.notifications().stream().filter(notified -> notified.startsWith("RESOLVED")))
        .hasSizeLessThan(5);
  }

  @Test
  void quietDayResetsResolveDelay() {
    for (var i = 0; i < 6; i++) {
      harness.after(Duration.ofHours(3)).evaluate(up("db1"), snapshot(0.75));
      harness.afterMinutes(1).evaluate(up("db1"), snapshot(0.1));
      harness.after(Duration.ofHours(3)).evaluate(up("db1"), snapshot(0.1));
    }
    harness.after(Duration.ofDays(2)).evaluate(up("db1"), snapshot(0.1));
    assertThat(harness.state.alerts()).isEmpty();
    harness.afterMinutes(1).evaluate(up("db1"), snapshot(0.75));
    harness.afterMinutes(1).evaluate(up("db1"), snapshot(0.1));
    harness.notifications();
    harness.afterMinutes(5).evaluate(up("db1"), snapshot(0.1));
    assertThat(harness.notifications()).containsExactly("RESOLVED warning SnapshotFull");
  }

  @Test
  void alertsAreBatchedMostSevereFirst() {
    harness.evaluate(up("db1"), snapshot("db1", "a", 0.75), snapshot("db1", "b", 0.95));
    assertThat(harness.last.message())
        .hasValueSatisfying(message -> {
          assertThat(message.notices()).hasSize(2);
          assertThat(message.subject())
              .isEqualTo(
                  "[critical] Snapshot vg0/b on db1 has used 95 % of its store (and 1 more)");
        });
  }

  @Test
  void aWarningSoonAfterAMessageWaitsForCompanyAndACriticalDoesNot() {
    harness.evaluate(up("db1"), snapshot("db1", "a", 0.75));
    harness.notifications();
    harness
        .after(Duration.ofSeconds(15))
        .evaluate(up("db1"), snapshot("db1", "a", 0.75), snapshot("db1", "b", 0.75));
    assertThat(harness.notifications()).isEmpty();
    harness
        .after(Duration.ofSeconds(15))
        .evaluate(
            up("db1"),
            snapshot("db1", "a", 0.75),
            snapshot("db1", "b", 0.75),
            snapshot("db1", "c", 0.95));
    assertThat(harness.notifications())
        .containsExactly("FIRING critical SnapshotFull", "FIRING warning SnapshotFull");
  }

  @Test
  void theAlertsOfAHostThatIsDownStayAsTheyAre() {
    harness.evaluate(up("db1"), snapshot(0.95));
    assertThat(harness.notifications()).hasSize(1);
    harness.afterMinutes(10).evaluate(down("db1"));
    harness.afterMinutes(10).evaluate(down("db1"));
    assertThat(harness.notifications()).containsExactly("FIRING critical HostDown");
    assertThat(harness.state.alerts()).hasSize(2);
    harness.afterMinutes(10).evaluate(up("db1"), snapshot(0.95));
    harness.afterMinutes(2).evaluate(up("db1"), snapshot(0.95));
    assertThat(harness.notifications()).containsExactly("RESOLVED critical HostDown");
  }

  @Test
  void alertForObjectRemovedFromReachableHostIsResolved() {
    harness.evaluate(up("db1"), snapshot(0.95));
    harness.notifications();
    harness.afterMinutes(1).evaluate(up("db1"));
    harness.afterMinutes(6).evaluate(up("db1"));
    assertThat(harness.notifications()).containsExactly("RESOLVED critical SnapshotFull");
  }

  @Test
  void absentMetricsAlertAndResolveNothing() {
    harness.evaluate(up("db1"), snapshot(0.95));
    harness.notifications();
    harness.afterMinutes(1).evaluate();
    harness.afterMinutes(10).evaluate();
    assertThat(harness.notifications()).containsExactly("FIRING critical MetricAbsent");
    assertThat(harness.last.firing()).hasSize(2);
    harness.afterMinutes(1).evaluate(up("db1"), snapshot(0.95));
    harness.afterMinutes(1).evaluate(up("db1"), snapshot(0.95));
    assertThat(harness.notifications()).containsExactly("RESOLVED critical MetricAbsent");
  }

  @Test
  void notifiesWhenSilenceEnds() {
    silence("lv=\"db-snap\"", Duration.ofHours(1));
    harness.evaluate(up("db1"), snapshot(0.95), snapshot("db1", "other", 0.95));
    assertThat(harness.notifications()).hasSize(1);
    assertThat(harness.last.firing()).hasSize(1);
    harness.afterMinutes(59).evaluate(up("db1"), snapshot(0.95), snapshot("db1", "other", 0.95));
    assertThat(harness.notifications()).isEmpty();
    harness.afterMinutes(1).evaluate(up("db1"), snapshot(0.95), snapshot("db1", "other", 0.95));
    assertThat(harness.notifications()).containsExactly("FIRING critical SnapshotFull");
  }

  @Test
  void alertWithinSilenceNeverNotifies() {
    silence("severity=critical", Duration.ofHours(1));
    harness.evaluate(up("db1"), snapshot(0.95));
    harness.afterMinutes(1).evaluate(up("db1"), snapshot(0.1));
    harness.afterMinutes(70).evaluate(up("db1"), snapshot(0.1));
    harness.afterMinutes(70).evaluate(up("db1"), snapshot(0.1));
    assertThat(harness.notifications()).isEmpty();
  }

  private void silence(String matcher, Duration time) {
    harness.settings =
        harness.settings.plusSilences(
            List.of(
                new Silence(
                    "s1",
                    List.of(LabelMatcher.parse(matcher)),
                    harness.now,
                    harness.now.plus(time),
                    "ann",
                    "new disks")));
  }

  @Test
  void aRuleThatIsTakenAwayEndsItsAlerts() {
    harness.evaluate(up("db1"), snapshot(0.95));
    harness.notifications();
    harness.settings = harness.settings.withRules(List.of());
    harness.afterMinutes(1).evaluate(down("db1"));
    assertThat(harness.notifications()).containsExactly("RESOLVED critical SnapshotFull");
    harness.after(Duration.ofDays(2)).evaluate(up("db1"));
    assertThat(harness.state.alerts()).isEmpty();
  }

  @Test
  void aRuleWithFewerStepsKeepsItsAlerts() {
    harness.evaluate(up("db1"), snapshot(0.95));
    harness.notifications();
    harness.settings =
        harness.settings.withRules(
            harness.settings.rules().stream()
                .map(rule ->
                    rule.name().equals("SnapshotFull")
                        ? rule.withSteps(List.of(new Step(Severity.WARNING, 0.5)))
                        : rule)
                .toList());
    harness.afterMinutes(1).evaluate(up("db1"), snapshot(0.95));
    assertThat(harness.notifications()).isEmpty();
    assertThat(harness.last.firing())
        .singleElement()
        .satisfies(notice -> assertThat(notice.severity()).isEqualTo(Severity.WARNING));
  }

  @Test
  void aClockThatIsSetBackStopsNothing() {
    harness.evaluate(up("db1"), latency(0.3));
    harness.now = harness.now.minus(Duration.ofDays(400));
    harness.evaluate(up("db1"), latency(0.3));
    harness.afterMinutes(5).evaluate(up("db1"), latency(0.3));
    assertThat(harness.notifications()).containsExactly("FIRING warning LatencyHigh");
    harness.now = harness.now.minus(Duration.ofDays(400));
    harness.evaluate(up("db1"), latency(0.3));
    assertThat(harness.notifications()).containsExactly("STILL_FIRING warning LatencyHigh");
    harness.evaluate(up("db1"), latency(0.01));
    harness.afterMinutes(5).evaluate(up("db1"), latency(0.01));
    assertThat(harness.notifications()).containsExactly("RESOLVED warning LatencyHigh");
  }

  @Test
  void nanRaisesNoAlert() {
    harness.evaluate(up("db1"), snapshot(Double.NaN));
    assertThat(harness.state.alerts()).isEmpty();
  }

  /// For any values, with or without a database round trip, an alert resolves only after firing and
  /// no notification is duplicated.
  @SeededTest(seeds = 10, nightly = 30)
  void notificationSequenceIsConsistent(Random random) {
    var notified = new HashMap<String, Integer>();
    var lastNotified = new HashMap<String, Instant>();
    var ids = new HashSet<String>();
    var values = new double[] {0.5, 0.5, 0.5};
    for (var look = 0; look < 300; look++) {
      var observations = new ArrayList<MetricSample>();
      observations.add(random.nextInt(40) == 0 ? down("db1") : up("db1"));
      for (var i = 0; i < values.length; i++) {
        values[i] = Math.clamp(values[i] + (random.nextDouble() - 0.48) / 5, 0, 1);
        if (observations.getFirst().value() == 1 && random.nextInt(50) != 0) {
          observations.add(snapshot("db1", "lv" + i, values[i]));
        }
      }
      harness.state = rememberedBy(harness.state, random);
      harness
          .after(Duration.ofSeconds(random.nextInt(600)))
          .evaluate(observations.toArray(MetricSample[]::new));
      for (var message : harness.last.message().stream().toList()) {
        assertThat(ids.add(message.id())).isTrue();
        for (var notice : message.notices()) {
          var key = notice.alert().fingerprint();
          var level = notified.getOrDefault(key, -1);
          switch (notice.kind()) {
            case FIRING -> assertThat(level).isEqualTo(-1);
            case WORSE -> assertThat(notice.alert().level()).isGreaterThan(level);
            case STILL_FIRING ->
                assertThat(Duration.between(lastNotified.get(key), harness.now))
                    .isGreaterThanOrEqualTo(Duration.ofHours(4));
            case RESOLVED -> assertThat(level).isGreaterThanOrEqualTo(0);
          }
          notified.put(key, notice.isResolved() ? -1 : notice.alert().level());
          lastNotified.put(key, harness.now);
        }
      }
      for (var alert : harness.state.alerts()) {
        var announced = alert.announced();
        assertThat(announced == null ? -1 : announced.level())
            .isEqualTo(notified.getOrDefault(alert.fingerprint(), -1));
      }
    }
  }

  private static AlertState rememberedBy(AlertState state, Random random) {
    if (random.nextBoolean()) {
      return state;
    }
    return new AlertState(
        state.alerts().stream().map(alert -> AlertFixtures.stored(alert, Alert.class)).toList(),
        state.messagedAt());
  }
}
