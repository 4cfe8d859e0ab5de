package io.lumeo.alerts;

import io.lumeo.alerts.Alert.Announcement;
import io.lumeo.alerts.metrics.Metric;
import io.lumeo.alerts.metrics.Observation;
import io.lumeo.alerts.metrics.Observations;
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
/// Only the most severe alert of each cause is shown and announced: see [Inhibition]. Alerts of
/// severity `info` are listed and never announced.
public final class Evaluator {
  private static final Duration FLAPPING_WINDOW = Duration.ofDays(1);
  private static final int MOST_DOUBLINGS = 5;

  /// Longer than an agent that has just started takes to measure a rate.
  private static final Duration BURST_OVER_AFTER = Duration.ofMinutes(2);

  private static final Comparator<Notice> GRAVEST_FIRST =
      Comparator.comparing(Notice::isResolved)
          .thenComparing(Notice::severity, Comparator.reverseOrder())
          .thenComparing(notice -> notice.alert().rule())
          .thenComparing(notice -> notice.alert().labels().toString());

  private final AlertSettings settings;
  private final Instant now;
  private final Map<String, Rule> rules;

  private Evaluator(AlertSettings settings, Instant now) {
    this.settings = settings;
    this.now = now;
    this.rules =
        settings.rules().stream().collect(Collectors.toMap(Rule::name, Function.identity()));
  }

  /// Runs one evaluation.
  ///
  /// @param previous the state after the previous evaluation
  /// @param observations the latest value of every series, regardless of age
  public static Evaluation evaluate(
      AlertState previous, List<Observation> observations, AlertSettings settings, Instant now) {
    return evaluate(previous, observations, _ -> Optional.empty(), settings, now);
  }

  /// Runs one evaluation and plans remedies for each alert.
  ///
  /// @param advisors by host name; empty for an unreachable host
  public static Evaluation evaluate(
      AlertState previous,
      List<Observation> observations,
      Function<String, Optional<RemedyAdvisor>> advisors,
      AlertSettings settings,
      Instant now) {
    return new Evaluator(settings, now)
        .evaluate(previous, observations, new Remedies(advisors, settings.rules()));
  }

  /// Evaluates the current conditions for the doctor, without hold times, state or silences.
  /// Problems found by health checks are never inhibited here.
  public static List<KnownAlert> once(
      List<Observation> observations, RemedyAdvisor advisor, List<Rule> rules, Instant now) {
    var atOnce = rules.stream().map(rule -> rule.withHold(Duration.ZERO)).toList();
    var shells = Map.of(advisor.inventory().system(), advisor.shell());
    var evaluator =
        new Evaluator(AlertSettings.defaults().withRules(atOnce).withShells(shells), now);
    var alerts =
        evaluator
            .evaluate(
                AlertState.empty(), observations, new Remedies(_ -> Optional.of(advisor), rules))
            .state()
            .alerts();
    var leading = Set.copyOf(evaluator.leading(alerts));
    return alerts.stream()
        .filter(alert -> alert.labels().containsKey("code") || leading.contains(alert))
        .map(evaluator::known)
        .toList();
  }

  /// The firing, unsilenced alerts above severity `info`, most severe first.
  static List<Notice> standing(AlertState state, AlertSettings settings, Instant now) {
    return new Evaluator(settings, now).standing(state.alerts());
  }

  /// All firing, pending and recently resolved alerts: firing first, then by severity.
  static List<KnownAlert> known(AlertState state, AlertSettings settings, Instant now) {
    return new Evaluator(settings, now).known(state.alerts());
  }

  private List<KnownAlert> known(List<Alert> alerts) {
    return leading(alerts).stream()
        .map(this::known)
        .sorted(
            Comparator.comparing((KnownAlert known) -> known.alert().phase() != Alert.Phase.FIRING)
                .thenComparing(KnownAlert::severity, Comparator.reverseOrder())
                .thenComparing(KnownAlert::since, Comparator.reverseOrder()))
        .toList();
  }

  private KnownAlert known(Alert alert) {
    var current = currentSeverity(alert);
    var severity =
        current.filter(_ -> alert.phase() == Alert.Phase.PENDING).orElseGet(() -> severity(alert));
    var notice = notice(Notice.Kind.STILL_FIRING, alert, severity);
    return new KnownAlert(
        alert,
        AlertText.displayed(
                Objects.requireNonNull(rules.get(alert.rule())), alert, settings.shellOf(alert))
            .withSeverity(severity),
        current.map(Status::of).orElse(Status.OK),
        notice.text(),
        alert.phase() == Alert.Phase.FIRING ? notice.begunAt() : alert.changedAt(),
        silence(alert, notice.severity()));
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
          // An alert that falls although its value has not is no longer observed at all.
          case FIRING -> alert.fallingSince() == null || reached < alert.level();
        };
    return holds && reached >= 0
        ? Optional.of(rule.severity(alert.labels(), reached))
        : Optional.empty();
  }

  private Evaluation evaluate(AlertState previous, List<Observation> all, Remedies remedies) {
    var observations = all.stream().collect(Collectors.groupingBy(Observation::metric));
    var seen = read(observations);
    var unknown = unknown(observations);
    var changed =
        observations.getOrDefault(Observations.CHANGED, List.of()).stream()
            .map(Observation::labels)
            .collect(Collectors.toSet());
    var alerts = new ArrayList<Alert>();
    for (var alert : known(previous, seen)) {
      var isUnknowable = all.isEmpty() || isOfAny(alert, unknown);
      if (!isUnknowable || seen.containsKey(Key.of(alert)) || !rules.containsKey(alert.rule())) {
        var what = seen.get(Key.of(alert));
        var next = step(alert, what, isOfAny(alert, changed));
        if (rules.containsKey(next.rule())) {
          next = next.withSeverity(severity(next));
        }
        next = remedies.snapshotName(next).map(next::withObject).orElse(next);
        alerts.add(next.advised(remedies.term(next), advice(next, what, remedies)));
      } else {
        alerts.add(alert);
      }
    }
    var message = message(alerts, previous.messagedAt());
    var told = message.map(Message::notices).orElse(List.of());
    var remembered =
        alerts.stream().map(alert -> told(alert, told)).filter(this::isWorthRemembering).toList();
    var state = new AlertState(remembered, message.isPresent() ? now : previous.messagedAt());
    return new Evaluation(state, message, standing(remembered));
  }

  /// An alert outlasts its fix for a while, and the fix must not be applied twice.
  private static List<Remedy> advice(Alert alert, @Nullable Seen seen, Remedies remedies) {
    if (seen == null || seen.rule().reached(alert.labels(), alert.value(), alert.level()) < 0) {
      return List.of();
    }
    return seen.rule().isChecked()
        ? seen.reading().remedies()
        : remedies.of(seen.rule().code(), alert);
  }

  /// The samples of each rule. Of several values for one subject, the worst counts.
  private Map<Key, Seen> read(Map<String, List<Observation>> observations) {
    var seen = new LinkedHashMap<Key, Seen>();
    var ruledOut =
        observations.getOrDefault(Observations.RULED_OUT, List.of()).stream()
            .map(
                no -> Arrays.asList(no.labels().get("rule"), no.labels().get("host"), no.subject()))
            .collect(Collectors.toSet());
    for (var rule : settings.rules()) {
      for (var reading : rule.measure().read(observations, now)) {
        if (ruledOut.isEmpty()
            || !ruledOut.contains(
                Arrays.asList(rule.name(), reading.labels().get("host"), reading.subject()))) {
          seen.merge(
              new Key(rule.name(), reading.labels()), new Seen(rule, reading), Seen::worseOf);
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

  private record Seen(Rule rule, Observation reading) {
    Seen worseOf(Seen other) {
      var otherIsWorse = rule.isWorse(other.reading.value(), reading.value());
      var otherSaysMore = other.reading.value() == reading.value() && reading.because().isEmpty();
      return otherIsWorse || otherSaysMore ? other : this;
    }
  }

  /// The alerts from before, then one for each thing that has just crossed a threshold.
  private List<Alert> known(AlertState previous, Map<Key, Seen> seen) {
    var known = new ArrayList<>(previous.alerts());
    var before = previous.alerts().stream().map(Key::of).collect(Collectors.toSet());
    seen.forEach((key, what) -> {
      if (!before.contains(key)
          && what.rule().reached(key.labels(), what.reading().value(), -1) >= 0) {
        known.add(Alert.unseen(key.rule(), key.labels(), now));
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
      Map<String, List<Observation>> observations) {
    return Stream.concat(
            observations.getOrDefault(Observations.UNSEEN, List.of()).stream(),
            observations.getOrDefault(Metric.HOST_UP.id(), List.of()).stream()
                .filter(up -> up.value() == 0))
        .map(Observation::labels)
        .collect(Collectors.toSet());
  }

  /// Advances an alert's state by its current sample, or by the absence of one.
  private Alert step(Alert before, @Nullable Seen seen, boolean wasChanged) {
    var alert = seen == null ? before : before.seen(seen.reading());
    var rule = rules.get(alert.rule());
    if (rule == null) {
      return alert.at(-1, alert.level() == -1 ? alert.changedAt() : now, List.of());
    }
    var level = Math.min(alert.level(), rule.stepsOf(alert.labels()).size() - 1);
    var asked = seen == null ? -1 : rule.reached(alert.labels(), alert.value(), level);
    var firings = recent(alert.firings());
    if (asked > level) {
      return rise(alert, rule, asked, firings);
    }
    if (asked < level) {
      return wasChanged ? alert.at(asked, now, firings) : fall(alert, rule, asked, firings);
    }
    return alert.at(level, alert.changedAt(), firings);
  }

  private Alert rise(Alert alert, Rule rule, int asked, List<Instant> firings) {
    var since = earlier(alert.risingSince());
    if (since.plus(rule.hold()).isAfter(now)) {
      return alert.waiting(since, null, firings);
    }
    var begun = new ArrayList<>(firings);
    if (alert.level() < 0) {
      begun.add(now);
    }
    return alert.at(asked, now, begun);
  }

  private Alert fall(Alert alert, Rule rule, int asked, List<Instant> firings) {
    var since = earlier(alert.fallingSince());
    var returns = Math.clamp(firings.size() - 1, 0, MOST_DOUBLINGS);
    if (since.plus(clearAfter(alert, rule, returns)).isAfter(now)) {
      return alert.waiting(null, since, firings);
    }
    return alert.at(asked, now, firings);
  }

  /// Doubling is for values that hover near a threshold, not for a burst that is clearly over.
  private static Duration clearAfter(Alert alert, Rule rule, int returns) {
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
    return recent.subList(Math.max(0, recent.size() - MOST_DOUBLINGS - 1), recent.size());
  }

  private boolean isWorthRemembering(Alert alert) {
    return alert.phase() != Alert.Phase.RESOLVED
        || alert.announced() != null
        || !alert.firings().isEmpty();
  }

  /// The notifications due now, in one message, unless grouping delays them.
  private Optional<Message> message(List<Alert> alerts, @Nullable Instant messagedAt) {
    var leading = Set.copyOf(leading(alerts));
    // An announced alert always gets a resolution: its receiver may have a ticket open.
    var notices =
        alerts.stream()
            .filter(alert -> alert.level() < 0 || leading.contains(alert))
            .map(this::due)
            .flatMap(Optional::stream)
            .sorted(GRAVEST_FIRST)
            .toList();
    if (notices.isEmpty() || (mayWait(notices) && isSoonAfter(messagedAt))) {
      return Optional.empty();
    }
    return Optional.of(new Message(id(notices), now, notices));
  }

  private static boolean mayWait(List<Notice> notices) {
    return notices.stream()
        .noneMatch(notice -> notice.severity() == Severity.CRITICAL && !notice.isResolved());
  }

  private boolean isSoonAfter(@Nullable Instant messagedAt) {
    return messagedAt != null
        && !messagedAt.isAfter(now)
        && messagedAt.plus(settings.groupFor()).isAfter(now);
  }

  private String id(List<Notice> notices) {
    var alerts =
        notices.stream()
            .map(notice ->
                "%s %d %s"
                    .formatted(notice.kind(), notice.alert().level(), notice.alert().fingerprint()))
            .collect(Collectors.joining());
    return "%d-%s".formatted(now.toEpochMilli(), Alert.fingerprint(alerts, Map.of()));
  }

  /// The notification due for one alert, if any.
  private Optional<Notice> due(Alert alert) {
    var told = alert.announced();
    if (alert.level() < 0) {
      return told == null
          ? Optional.empty()
          : Optional.of(notice(Notice.Kind.RESOLVED, alert, told.severity()));
    }
    var severity = severity(alert);
    if (severity == Severity.INFO || isSilenced(alert, severity)) {
      return Optional.empty();
    }
    if (told == null) {
      return Optional.of(notice(Notice.Kind.FIRING, alert, severity));
    }
    if (alert.level() > told.level()) {
      return Optional.of(notice(Notice.Kind.WORSE, alert, severity));
    }
    var again = told.at().plus(settings.repeatAfter());
    return again.isAfter(now) && !told.at().isAfter(now)
        ? Optional.empty()
        : Optional.of(notice(Notice.Kind.STILL_FIRING, alert, severity));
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

  private Notice notice(Notice.Kind kind, Alert alert, Severity severity) {
    var rule = rules.get(alert.rule());
    var text =
        rule == null
            ? AlertText.retired(alert)
            : AlertText.of(rule, alert, settings.shellOf(alert), now);
    var begun = alert.firings().isEmpty() ? alert.changedAt() : alert.firings().getLast();
    var ended = kind == Notice.Kind.RESOLVED ? alert.changedAt() : null;
    return new Notice(kind, alert, severity, text, begun, ended);
  }

  private Alert told(Alert alert, List<Notice> told) {
    for (var notice : told) {
      if (notice.alert().equals(alert)) {
        return alert.told(
            notice.isResolved() ? null : new Announcement(alert.level(), notice.severity(), now));
      }
    }
    return alert;
  }

  private List<Notice> standing(List<Alert> alerts) {
    return leading(alerts).stream()
        .filter(alert -> alert.phase() == Alert.Phase.FIRING)
        .filter(alert -> severity(alert) != Severity.INFO && !isSilenced(alert, severity(alert)))
        .map(alert -> notice(Notice.Kind.STILL_FIRING, alert, severity(alert)))
        .sorted(GRAVEST_FIRST)
        .toList();
  }

  private List<Alert> leading(List<Alert> alerts) {
    return new Inhibition(rules).leading(alerts);
  }
}
