package io.lumeo.alerts;

import io.lumeo.alerts.Alert.Announcement;
import io.lumeo.alerts.metrics.Metric;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.alerts.metrics.StorageMetrics;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.Severity;
import io.lumeo.storage.health.RemedyAdvisor;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Evaluates alert rules and decides which notifications to send. A pure function.
///
/// Alerts have hold times and hysteresis. A level is reached once the value has stayed there long
/// enough. Leaving it takes a margin and its own hold time, which doubles with each recurrence
/// within a day, so a flapping value is announced only once.
///
/// The alerts of a host that is down or not yet polled are unchanged. When a host responds and a
/// subject is no longer on it, the subject's alerts end.
///
/// Only the most severe alert of each cause is shown and announced: see [AlertInhibitor]. Alerts of
/// severity `info` are listed and never announced.
public final class AlertEvaluator {
  private static final Duration FLAPPING_WINDOW = Duration.ofDays(1);
  private static final int MAX_DOUBLINGS = 5;

  /// Longer than an agent that has just started takes to measure a rate.
  private static final Duration BURST_OVER_AFTER = Duration.ofMinutes(2);

  private static final Comparator<AlertNotification> MOST_SEVERE_FIRST =
      Comparator.comparing(AlertNotification::isResolved)
          .thenComparing(AlertNotification::severity, Comparator.reverseOrder())
          .thenComparing(notice -> notice.alert().rule())
          .thenComparing(notice -> notice.alert().labels().toString());

  private final AlertSettings settings;
  private final Instant now;
  private final Map<String, AlertRule> rules;

  private AlertEvaluator(AlertSettings settings, Instant now) {
    this.settings = settings;
    this.now = now;
    this.rules =
        settings.rules().stream().collect(Collectors.toMap(AlertRule::name, Function.identity()));
  }

  /// Runs one evaluation.
  ///
  /// @param previous the state after the previous evaluation
  /// @param observations the latest value of every series, regardless of age
  public static AlertEvaluation evaluate(
      AlertState previous, List<MetricSample> observations, AlertSettings settings, Instant now) {
    return evaluate(previous, observations, _ -> Optional.empty(), settings, now);
  }

  /// Runs one evaluation and plans remedies for each alert.
  ///
  /// @param advisors by host name; empty for an unreachable host
  public static AlertEvaluation evaluate(
      AlertState previous,
      List<MetricSample> observations,
      Function<String, Optional<RemedyAdvisor>> advisors,
      AlertSettings settings,
      Instant now) {
    return new AlertEvaluator(settings, now)
        .evaluate(previous, observations, new RemedyPlanner(advisors, settings.rules()));
  }

  /// Evaluates the current conditions for the doctor, without hold times, state or silences.
  /// Problems found by health checks are never inhibited here.
  public static List<AlertDetails> evaluateOnce(
      List<MetricSample> observations, RemedyAdvisor advisor, List<AlertRule> rules, Instant now) {
    var withoutHold = rules.stream().map(rule -> rule.withHold(Duration.ZERO)).toList();
    var shells = Map.of(advisor.inventory().system(), advisor.shell());
    var evaluator =
        new AlertEvaluator(AlertSettings.defaults().withRules(withoutHold).withShells(shells), now);
    var alerts =
        evaluator
            .evaluate(
                AlertState.empty(),
                observations,
                new RemedyPlanner(_ -> Optional.of(advisor), rules))
            .state()
            .alerts();
    var leading = Set.copyOf(evaluator.leading(alerts));
    return alerts.stream()
        .filter(alert -> alert.labels().containsKey("code") || leading.contains(alert))
        .map(evaluator::known)
        .toList();
  }

  /// The firing, unsilenced alerts above severity `info`, most severe first.
  static List<AlertNotification> firing(AlertState state, AlertSettings settings, Instant now) {
    return new AlertEvaluator(settings, now).firing(state.alerts());
  }

  /// All firing, pending and recently resolved alerts: firing first, then by severity.
  static List<AlertDetails> known(AlertState state, AlertSettings settings, Instant now) {
    return new AlertEvaluator(settings, now).known(state.alerts());
  }

  /// The alerts of [#known(AlertState, AlertSettings, Instant)], unsorted and without their texts.
  static List<AlertSummary> summaries(AlertState state, AlertSettings settings, Instant now) {
    var evaluator = new AlertEvaluator(settings, now);
    return evaluator.leading(state.alerts()).stream().map(evaluator::summary).toList();
  }

  static AlertDetails details(Alert alert, AlertSettings settings, Instant now) {
    return new AlertEvaluator(settings, now).known(alert);
  }

  private List<AlertDetails> known(List<Alert> alerts) {
    return leading(alerts).stream()
        .map(this::known)
        .sorted(
            Comparator.comparing(
                    (AlertDetails known) -> known.alert().phase() != Alert.Phase.FIRING)
                .thenComparing(AlertDetails::severity, Comparator.reverseOrder())
                .thenComparing(AlertDetails::since, Comparator.reverseOrder()))
        .toList();
  }

  private AlertSummary summary(Alert alert) {
    var current = currentSeverity(alert);
    var severity =
        current.filter(_ -> alert.phase() == Alert.Phase.PENDING).orElseGet(() -> severity(alert));
    return new AlertSummary(
        alert,
        severity,
        current.map(DisplayedHealthStatus::of).orElse(DisplayedHealthStatus.OK),
        silence(alert, severity));
  }

  private AlertDetails known(Alert alert) {
    var summary = summary(alert);
    var notice = notice(AlertNotification.Kind.STILL_FIRING, alert, summary.severity());
    return new AlertDetails(
        alert,
        AlertText.displayed(
                Objects.requireNonNull(rules.get(alert.rule())),
                settings.labeled(alert),
                settings.shellOf(alert))
            .withSeverity(summary.severity()),
        summary.status(),
        notice.text(),
        alert.phase() == Alert.Phase.FIRING ? notice.begunAt() : alert.changedAt(),
        summary.silence());
  }

  /// The severity of an alert's condition at the last evaluation; empty if it did not hold.
  private Optional<Severity> currentSeverity(Alert alert) {
    var rule = Objects.requireNonNull(rules.get(alert.rule()));
    int reached = rule.reached(alert.labels(), alert.value(), -1);
    boolean holds =
        switch (alert.phase()) {
          case RESOLVED -> false;
          // Every agent starts without measurements.
          case PENDING -> rule.code() != ProblemCode.METRIC_ABSENT;
          // If an alert is clearing although its value has not dropped, its metric is no longer
          // reported.
          case FIRING -> alert.fallingSince() == null || reached < alert.level();
        };
    return holds && reached >= 0
        ? Optional.of(rule.severity(alert.labels(), reached))
        : Optional.empty();
  }

  private AlertEvaluation evaluate(
      AlertState previous, List<MetricSample> all, RemedyPlanner remedies) {
    var observations = all.stream().collect(Collectors.groupingBy(MetricSample::metric));
    var seen = read(observations);
    var unknown = unknown(observations);
    var changed =
        observations.getOrDefault(StorageMetrics.CHANGED, List.of()).stream()
            .map(MetricSample::labels)
            .collect(Collectors.toSet());
    var alerts = new ArrayList<Alert>();
    for (var alert : known(previous, seen)) {
      var isUnknowable = all.isEmpty() || isOfAny(alert, unknown);
      if (!isUnknowable || seen.containsKey(Key.of(alert)) || !rules.containsKey(alert.rule())) {
        var sample = seen.get(Key.of(alert));
        var next = step(alert, sample, isOfAny(alert, changed));
        if (rules.containsKey(next.rule())) {
          next = next.withSeverity(severity(next));
        }
        next = remedies.snapshotName(next).map(next::withObject).orElse(next);
        alerts.add(next.withRemedies(remedies.term(next), advice(next, sample, remedies)));
      } else {
        alerts.add(alert);
      }
    }
    var message = message(alerts, previous.messagedAt());
    var notified = message.map(AlertNotificationBatch::notices).orElse(List.of());
    var remembered =
        alerts.stream()
            .map(alert -> markNotified(alert, notified))
            .filter(this::shouldRetain)
            .toList();
    var state = new AlertState(remembered, message.isPresent() ? now : previous.messagedAt());
    return new AlertEvaluation(state, message, firing(remembered));
  }

  /// An alert outlasts its fix for a while, and the fix must not be applied twice.
  private static List<Remedy> advice(
      Alert alert, @Nullable RuleSample seen, RemedyPlanner remedies) {
    if (seen == null || seen.rule().reached(alert.labels(), alert.value(), alert.level()) < 0) {
      return List.of();
    }
    return seen.rule().isChecked()
        ? seen.reading().remedies()
        : remedies.of(seen.rule().code(), alert);
  }

  /// The samples of each rule. Of several values for one subject, the worst counts.
  private Map<Key, RuleSample> read(Map<String, List<MetricSample>> observations) {
    var seen = new LinkedHashMap<Key, RuleSample>();
    var ruledOut =
        observations.getOrDefault(StorageMetrics.RULED_OUT, List.of()).stream()
            .map(
                no -> Arrays.asList(no.labels().get("rule"), no.labels().get("host"), no.subject()))
            .collect(Collectors.toSet());
    for (var rule : settings.rules()) {
      for (var reading : rule.measure().read(observations, now)) {
        if (ruledOut.isEmpty()
            || !ruledOut.contains(
                Arrays.asList(rule.name(), reading.labels().get("host"), reading.subject()))) {
          seen.merge(
              new Key(rule.name(), reading.labels()),
              new RuleSample(rule, reading),
              RuleSample::worseOf);
        }
      }
    }
    return seen;
  }

  /// An alert's identity across evaluations.
  private record Key(String rule, SortedMap<String, String> labels) {
    static Key of(Alert alert) {
      return new Key(alert.rule(), alert.labels());
    }
  }

  private record RuleSample(AlertRule rule, MetricSample reading) {
    RuleSample worseOf(RuleSample other) {
      var otherIsWorse = rule.isWorse(other.reading.value(), reading.value());
      var otherHasReason = other.reading.value() == reading.value() && reading.because().isEmpty();
      return otherIsWorse || otherHasReason ? other : this;
    }
  }

  /// Returns the existing alerts, followed by a new one for each subject that has just crossed a
  /// threshold.
  private List<Alert> known(AlertState previous, Map<Key, RuleSample> seen) {
    var known = new ArrayList<>(previous.alerts());
    var before = previous.alerts().stream().map(Key::of).collect(Collectors.toSet());
    seen.forEach((key, sample) -> {
      if (!before.contains(key)
          && sample.rule().reached(key.labels(), sample.reading().value(), -1) >= 0) {
        known.add(Alert.initial(key.rule(), key.labels(), now));
      }
    });
    return known;
  }

  private static boolean isOfAny(Alert alert, Set<SortedMap<String, String>> things) {
    return things.stream()
        .anyMatch(labels -> alert.labels().entrySet().containsAll(labels.entrySet()));
  }

  /// The labels of hosts that are down and of what was not polled. The state of their unseen
  /// subjects is unknown.
  private static Set<SortedMap<String, String>> unknown(
      Map<String, List<MetricSample>> observations) {
    return Stream.concat(
            observations.getOrDefault(StorageMetrics.UNSEEN, List.of()).stream(),
            observations.getOrDefault(Metric.HOST_UP.id(), List.of()).stream()
                .filter(up -> up.value() == 0))
        .map(MetricSample::labels)
        .collect(Collectors.toSet());
  }

  /// Advances an alert's state by its current sample, or by the absence of one.
  private Alert step(Alert before, @Nullable RuleSample seen, boolean wasChanged) {
    var alert = seen == null ? before : before.withObservation(seen.reading());
    var rule = rules.get(alert.rule());
    if (rule == null) {
      return alert.at(-1, alert.level() == -1 ? alert.changedAt() : now, List.of());
    }
    var level = Math.min(alert.level(), rule.stepsOf(alert.labels()).size() - 1);
    var targetLevel = seen == null ? -1 : rule.reached(alert.labels(), alert.value(), level);
    var firings = recent(alert.firings());
    if (targetLevel > level) {
      return rise(alert, rule, targetLevel, firings);
    }
    if (targetLevel < level) {
      return wasChanged
          ? alert.at(targetLevel, now, firings)
          : fall(alert, rule, targetLevel, firings);
    }
    return alert.at(level, alert.changedAt(), firings);
  }

  private Alert rise(Alert alert, AlertRule rule, int targetLevel, List<Instant> firings) {
    var since = earlier(alert.risingSince());
    if (since.plus(rule.hold()).isAfter(now)) {
      return alert.waiting(since, null, firings);
    }
    var begun = new ArrayList<>(firings);
    if (alert.level() < 0) {
      begun.add(now);
    }
    return alert.at(targetLevel, now, begun);
  }

  private Alert fall(Alert alert, AlertRule rule, int targetLevel, List<Instant> firings) {
    var since = earlier(alert.fallingSince());
    var returns = Math.clamp(firings.size() - 1, 0, MAX_DOUBLINGS);
    if (since.plus(clearAfter(alert, rule, returns)).isAfter(now)) {
      return alert.waiting(null, since, firings);
    }
    return alert.at(targetLevel, now, firings);
  }

  /// Doubling is for values that hover near a threshold, not for a burst that is clearly over.
  private static Duration clearAfter(Alert alert, AlertRule rule, int returns) {
    if (rule.isBurstOver(alert.labels(), alert.value())) {
      return returns == 0 ? BURST_OVER_AFTER : rule.clearAfter();
    }
    return rule.clearAfter().multipliedBy(1L << returns);
  }

  /// The stored time, or now if there is none or the clock was set back since.
  private Instant earlier(@Nullable Instant noted) {
    return noted == null || noted.isAfter(now) ? now : noted;
  }

  /// The firings of the last day, which count as flapping. Those in the future, after the clock was
  /// set back, are ignored.
  private List<Instant> recent(List<Instant> firings) {
    var begin = now.minus(FLAPPING_WINDOW);
    var recent = firings.stream().filter(at -> at.isAfter(begin) && !at.isAfter(now)).toList();
    return recent.subList(Math.max(0, recent.size() - MAX_DOUBLINGS - 1), recent.size());
  }

  private boolean shouldRetain(Alert alert) {
    return alert.phase() != Alert.Phase.RESOLVED
        || alert.announced() != null
        || !alert.firings().isEmpty();
  }

  /// The notifications due now, in one message, unless grouping delays them.
  private Optional<AlertNotificationBatch> message(
      List<Alert> alerts, @Nullable Instant messagedAt) {
    var leading = Set.copyOf(leading(alerts));
    // An announced alert always gets a resolution: its receiver may have a ticket open.
    var notices =
        alerts.stream()
            .filter(alert -> alert.level() < 0 || leading.contains(alert))
            .map(this::due)
            .flatMap(Optional::stream)
            .sorted(MOST_SEVERE_FIRST)
            .toList();
    if (notices.isEmpty() || (mayWait(notices) && isSoonAfter(messagedAt))) {
      return Optional.empty();
    }
    return Optional.of(new AlertNotificationBatch(id(notices), now, notices));
  }

  private static boolean mayWait(List<AlertNotification> notices) {
    return notices.stream()
        .noneMatch(notice -> notice.severity() == Severity.CRITICAL && !notice.isResolved());
  }

  private boolean isSoonAfter(@Nullable Instant messagedAt) {
    return messagedAt != null
        && !messagedAt.isAfter(now)
        && messagedAt.plus(settings.groupFor()).isAfter(now);
  }

  private String id(List<AlertNotification> notices) {
    var alerts =
        notices.stream()
            .map(notice ->
                "%s %d %s"
                    .formatted(notice.kind(), notice.alert().level(), notice.alert().fingerprint()))
            .collect(Collectors.joining());
    return "%d-%s".formatted(now.toEpochMilli(), Alert.fingerprint(alerts, Map.of()));
  }

  /// The notification due for one alert, if any.
  private Optional<AlertNotification> due(Alert alert) {
    var notified = alert.announced();
    if (alert.level() < 0) {
      return notified == null
          ? Optional.empty()
          : Optional.of(notice(AlertNotification.Kind.RESOLVED, alert, notified.severity()));
    }
    var severity = severity(alert);
    if (severity == Severity.INFO || isSilenced(alert, severity)) {
      return Optional.empty();
    }
    if (notified == null) {
      return Optional.of(notice(AlertNotification.Kind.FIRING, alert, severity));
    }
    if (alert.level() > notified.level()) {
      return Optional.of(notice(AlertNotification.Kind.WORSE, alert, severity));
    }
    var again = notified.at().plus(settings.repeatAfter());
    return again.isAfter(now) && !notified.at().isAfter(now)
        ? Optional.empty()
        : Optional.of(notice(AlertNotification.Kind.STILL_FIRING, alert, severity));
  }

  private boolean isSilenced(Alert alert, Severity severity) {
    return silence(alert, severity).isPresent();
  }

  private Optional<Silence> silence(Alert alert, Severity severity) {
    return settings.silences().stream()
        .filter(silence -> silence.covers(alert, severity, now))
        .findFirst();
  }

  private Severity severity(Alert alert) {
    return Objects.requireNonNull(rules.get(alert.rule()))
        .severity(alert.labels(), Math.max(0, alert.level()));
  }

  private AlertNotification notice(AlertNotification.Kind kind, Alert alert, Severity severity) {
    var rule = rules.get(alert.rule());
    var text =
        rule == null
            ? AlertText.retired(alert)
            : AlertText.of(rule, settings.labeled(alert), settings.shellOf(alert), now);
    var begun = alert.firings().isEmpty() ? alert.changedAt() : alert.firings().getLast();
    var ended = kind == AlertNotification.Kind.RESOLVED ? alert.changedAt() : null;
    return new AlertNotification(kind, alert, severity, text, begun, ended);
  }

  private Alert markNotified(Alert alert, List<AlertNotification> notified) {
    for (var notice : notified) {
      if (notice.alert().equals(alert)) {
        return alert.withAnnouncement(
            notice.isResolved()
                ? null
                : new Announcement(alert.level(), notice.severity(), now, List.of()));
      }
    }
    return alert;
  }

  private List<AlertNotification> firing(List<Alert> alerts) {
    return leading(alerts).stream()
        .filter(alert -> alert.phase() == Alert.Phase.FIRING)
        .filter(alert -> severity(alert) != Severity.INFO && !isSilenced(alert, severity(alert)))
        .map(alert -> notice(AlertNotification.Kind.STILL_FIRING, alert, severity(alert)))
        .sorted(MOST_SEVERE_FIRST)
        .toList();
  }

  private List<Alert> leading(List<Alert> alerts) {
    return new AlertInhibitor(rules).leading(alerts);
  }
}
