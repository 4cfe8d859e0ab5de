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
  private final EvaluatorHarness seen = new EvaluatorHarness();

  @Test
  void eachStepAndResolutionNotifiesOnce() {
    seen.evaluate(up("db1"), snapshot(0.5));
    assertThat(seen.notifications()).isEmpty();
    seen.afterMinutes(2).evaluate(up("db1"), snapshot(0.71));
    assertThat(seen.notifications()).containsExactly("FIRING warning SnapshotFull");
    seen.afterMinutes(2).evaluate(up("db1"), snapshot(0.75));
    assertThat(seen.notifications()).isEmpty();
    seen.afterMinutes(2).evaluate(up("db1"), snapshot(0.80));
    assertThat(seen.notifications()).containsExactly("WORSE warning SnapshotFull");
    seen.afterMinutes(2).evaluate(up("db1"), snapshot(0.91));
    assertThat(seen.notifications()).containsExactly("WORSE critical SnapshotFull");
    seen.afterMinutes(2).evaluate(up("db1"), snapshot(0.2));
    assertThat(seen.notifications()).isEmpty();
    seen.afterMinutes(5).evaluate(up("db1"), snapshot(0.2));
    assertThat(seen.notifications()).containsExactly("RESOLVED critical SnapshotFull");
    seen.afterMinutes(5).evaluate(up("db1"), snapshot(0.2));
    assertThat(seen.notifications()).isEmpty();
  }

  @Test
  void briefConditionDoesNotNotify() {
    seen.evaluate(up("db1"), latency(0.3));
    assertThat(seen.state.alerts())
        .singleElement()
        .satisfies(alert -> assertThat(alert.phase()).isEqualTo(Alert.Phase.PENDING));
    seen.afterMinutes(4).evaluate(up("db1"), latency(0.3));
    seen.afterMinutes(1).evaluate(up("db1"), latency(0.01));
    assertThat(seen.notifications()).isEmpty();
    assertThat(seen.state.alerts()).isEmpty();
  }

  @Test
  void notifiesAfterHoldTime() {
    seen.evaluate(up("db1"), latency(0.1));
    seen.after(Duration.ofSeconds(299)).evaluate(up("db1"), latency(0.1));
    assertThat(seen.notifications()).isEmpty();
    seen.after(Duration.ofSeconds(1)).evaluate(up("db1"), latency(0.1));
    assertThat(seen.notifications()).containsExactly("FIRING warning LatencyHigh");
  }

  @Test
  void aValueBetweenTheThresholdAndItsMarginKeepsTheAlert() {
    seen.evaluate(up("db1"), snapshot(0.70));
    seen.notifications();
    for (var i = 0; i < 20; i++) {
      seen.afterMinutes(2).evaluate(up("db1"), snapshot(i % 2 == 0 ? 0.69 : 0.71));
    }
    assertThat(seen.notifications()).isEmpty();
    seen.afterMinutes(2).evaluate(up("db1"), snapshot(0.67));
    seen.afterMinutes(6).evaluate(up("db1"), snapshot(0.67));
    assertThat(seen.notifications()).containsExactly("RESOLVED warning SnapshotFull");
  }

  @Test
  void repeatsOnlyAfterRepeatInterval() {
    seen.evaluate(up("db1"), snapshot(0.75));
    seen.notifications();
    seen.after(Duration.ofHours(4).minusSeconds(1)).evaluate(up("db1"), snapshot(0.75));
    assertThat(seen.notifications()).isEmpty();
    seen.after(Duration.ofSeconds(1)).evaluate(up("db1"), snapshot(0.75));
    assertThat(seen.notifications()).containsExactly("STILL_FIRING warning SnapshotFull");
    seen.after(Duration.ofHours(1)).evaluate(up("db1"), snapshot(0.75));
    assertThat(seen.notifications()).isEmpty();
  }

  @Test
  void flappingIsDamped() {
    var turns = 0;
    for (var minute = 0; minute < 24 * 60; minute++) {
      var full = minute % 20 < 8;
      turns += minute % 20 == 8 ? 1 : 0;
      seen.afterMinutes(1).evaluate(up("db1"), snapshot(full ? 0.75 : 0.2));
    }
    assertThat(turns).isEqualTo(72);
    assertThat(seen.notifications().stream().filter(told -> told.startsWith("RESOLVED")))
        .hasSizeLessThan(5);
  }

  @Test
  void quietDayResetsResolveDelay() {
    for (var i = 0; i < 6; i++) {
      seen.after(Duration.ofHours(3)).evaluate(up("db1"), snapshot(0.75));
      seen.afterMinutes(1).evaluate(up("db1"), snapshot(0.1));
      seen.after(Duration.ofHours(3)).evaluate(up("db1"), snapshot(0.1));
    }
    seen.after(Duration.ofDays(2)).evaluate(up("db1"), snapshot(0.1));
    assertThat(seen.state.alerts()).isEmpty();
    seen.afterMinutes(1).evaluate(up("db1"), snapshot(0.75));
    seen.afterMinutes(1).evaluate(up("db1"), snapshot(0.1));
    seen.notifications();
    seen.afterMinutes(5).evaluate(up("db1"), snapshot(0.1));
    assertThat(seen.notifications()).containsExactly("RESOLVED warning SnapshotFull");
  }

  @Test
  void alertsAreBatchedMostSevereFirst() {
    seen.evaluate(up("db1"), snapshot("db1", "a", 0.75), snapshot("db1", "b", 0.95));
    assertThat(seen.last.message())
        .hasValueSatisfying(message -> {
          assertThat(message.notices()).hasSize(2);
          assertThat(message.subject())
              .isEqualTo(
                  "[critical] Snapshot vg0/b on db1 has used 95 % of its store (and 1 more)");
        });
  }

  @Test
  void aWarningSoonAfterAMessageWaitsForCompanyAndACriticalDoesNot() {
    seen.evaluate(up("db1"), snapshot("db1", "a", 0.75));
    seen.notifications();
    seen.after(Duration.ofSeconds(15))
        .evaluate(up("db1"), snapshot("db1", "a", 0.75), snapshot("db1", "b", 0.75));
    assertThat(seen.notifications()).isEmpty();
    seen.after(Duration.ofSeconds(15))
        .evaluate(
            up("db1"),
            snapshot("db1", "a", 0.75),
            snapshot("db1", "b", 0.75),
            snapshot("db1", "c", 0.95));
    assertThat(seen.notifications())
        .containsExactly("FIRING critical SnapshotFull", "FIRING warning SnapshotFull");
  }

  @Test
  void theAlertsOfAHostThatIsDownStayAsTheyAre() {
    seen.evaluate(up("db1"), snapshot(0.95));
    assertThat(seen.notifications()).hasSize(1);
    seen.afterMinutes(10).evaluate(down("db1"));
    seen.afterMinutes(10).evaluate(down("db1"));
    assertThat(seen.notifications()).containsExactly("FIRING critical HostDown");
    assertThat(seen.state.alerts()).hasSize(2);
    seen.afterMinutes(10).evaluate(up("db1"), snapshot(0.95));
    seen.afterMinutes(2).evaluate(up("db1"), snapshot(0.95));
    assertThat(seen.notifications()).containsExactly("RESOLVED critical HostDown");
  }

  @Test
  void alertForObjectRemovedFromReachableHostIsResolved() {
    seen.evaluate(up("db1"), snapshot(0.95));
    seen.notifications();
    seen.afterMinutes(1).evaluate(up("db1"));
    seen.afterMinutes(6).evaluate(up("db1"));
    assertThat(seen.notifications()).containsExactly("RESOLVED critical SnapshotFull");
  }

  @Test
  void absentMetricsAlertAndResolveNothing() {
    seen.evaluate(up("db1"), snapshot(0.95));
    seen.notifications();
    seen.afterMinutes(1).evaluate();
    seen.afterMinutes(10).evaluate();
    assertThat(seen.notifications()).containsExactly("FIRING critical MetricAbsent");
    assertThat(seen.last.firing()).hasSize(2);
    seen.afterMinutes(1).evaluate(up("db1"), snapshot(0.95));
    seen.afterMinutes(1).evaluate(up("db1"), snapshot(0.95));
    assertThat(seen.notifications()).containsExactly("RESOLVED critical MetricAbsent");
  }

  @Test
  void notifiesWhenSilenceEnds() {
    silence("lv=\"db-snap\"", Duration.ofHours(1));
    seen.evaluate(up("db1"), snapshot(0.95), snapshot("db1", "other", 0.95));
    assertThat(seen.notifications()).hasSize(1);
    assertThat(seen.last.firing()).hasSize(1);
    seen.afterMinutes(59).evaluate(up("db1"), snapshot(0.95), snapshot("db1", "other", 0.95));
    assertThat(seen.notifications()).isEmpty();
    seen.afterMinutes(1).evaluate(up("db1"), snapshot(0.95), snapshot("db1", "other", 0.95));
    assertThat(seen.notifications()).containsExactly("FIRING critical SnapshotFull");
  }

  @Test
  void alertWithinSilenceNeverNotifies() {
    silence("severity=critical", Duration.ofHours(1));
    seen.evaluate(up("db1"), snapshot(0.95));
    seen.afterMinutes(1).evaluate(up("db1"), snapshot(0.1));
    seen.afterMinutes(70).evaluate(up("db1"), snapshot(0.1));
    seen.afterMinutes(70).evaluate(up("db1"), snapshot(0.1));
    assertThat(seen.notifications()).isEmpty();
  }

  private void silence(String matcher, Duration time) {
    seen.settings =
        seen.settings.withSilences(
            List.of(
                new Silence(
                    "s1",
                    List.of(LabelMatcher.parse(matcher)),
                    seen.now,
                    seen.now.plus(time),
                    "ann",
                    "new disks")));
  }

  @Test
  void aRuleThatIsTakenAwayEndsItsAlerts() {
    seen.evaluate(up("db1"), snapshot(0.95));
    seen.notifications();
    seen.settings = seen.settings.withRules(List.of());
    seen.afterMinutes(1).evaluate(down("db1"));
    assertThat(seen.notifications()).containsExactly("RESOLVED critical SnapshotFull");
    seen.after(Duration.ofDays(2)).evaluate(up("db1"));
    assertThat(seen.state.alerts()).isEmpty();
  }

  @Test
  void aRuleWithFewerStepsKeepsItsAlerts() {
    seen.evaluate(up("db1"), snapshot(0.95));
    seen.notifications();
    seen.settings =
        seen.settings.withRules(
            seen.settings.rules().stream()
                .map(rule ->
                    rule.name().equals("SnapshotFull")
                        ? rule.withSteps(List.of(new Step(Severity.WARNING, 0.5)))
                        : rule)
                .toList());
    seen.afterMinutes(1).evaluate(up("db1"), snapshot(0.95));
    assertThat(seen.notifications()).isEmpty();
    assertThat(seen.last.firing())
        .singleElement()
        .satisfies(notice -> assertThat(notice.severity()).isEqualTo(Severity.WARNING));
  }

  @Test
  void aClockThatIsSetBackStopsNothing() {
    seen.evaluate(up("db1"), latency(0.3));
    seen.now = seen.now.minus(Duration.ofDays(400));
    seen.evaluate(up("db1"), latency(0.3));
    seen.afterMinutes(5).evaluate(up("db1"), latency(0.3));
    assertThat(seen.notifications()).containsExactly("FIRING warning LatencyHigh");
    seen.now = seen.now.minus(Duration.ofDays(400));
    seen.evaluate(up("db1"), latency(0.3));
    assertThat(seen.notifications()).containsExactly("STILL_FIRING warning LatencyHigh");
    seen.evaluate(up("db1"), latency(0.01));
    seen.afterMinutes(5).evaluate(up("db1"), latency(0.01));
    assertThat(seen.notifications()).containsExactly("RESOLVED warning LatencyHigh");
  }

  @Test
  void nanRaisesNoAlert() {
    seen.evaluate(up("db1"), snapshot(Double.NaN));
    assertThat(seen.state.alerts()).isEmpty();
  }

  /// For any values, with or without a database round trip, an alert resolves only after firing and
  /// no notification is duplicated.
  @SeededTest(seeds = 10, nightly = 30)
  void notificationSequenceIsConsistent(Random random) {
    var told = new HashMap<String, Integer>();
    var lastTold = new HashMap<String, Instant>();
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
      seen.state = rememberedBy(seen.state, random);
      seen.after(Duration.ofSeconds(random.nextInt(600)))
          .evaluate(observations.toArray(MetricSample[]::new));
      for (var message : seen.last.message().stream().toList()) {
        assertThat(ids.add(message.id())).isTrue();
        for (var notice : message.notices()) {
          var key = notice.alert().fingerprint();
          var level = told.getOrDefault(key, -1);
          switch (notice.kind()) {
            case FIRING -> assertThat(level).isEqualTo(-1);
            case WORSE -> assertThat(notice.alert().level()).isGreaterThan(level);
            case STILL_FIRING ->
                assertThat(Duration.between(lastTold.get(key), seen.now))
                    .isGreaterThanOrEqualTo(Duration.ofHours(4));
            case RESOLVED -> assertThat(level).isGreaterThanOrEqualTo(0);
          }
          told.put(key, notice.isResolved() ? -1 : notice.alert().level());
          lastTold.put(key, seen.now);
        }
      }
      for (var alert : seen.state.alerts()) {
        var announced = alert.announced();
        assertThat(announced == null ? -1 : announced.level())
            .isEqualTo(told.getOrDefault(alert.fingerprint(), -1));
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
