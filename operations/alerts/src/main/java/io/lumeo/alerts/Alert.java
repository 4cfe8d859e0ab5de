package io.lumeo.alerts;

import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.common.Sha256;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.Severity;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A [Problem] with the state that is kept between two evaluations.
///
/// @param rule the name by which routes and silences match it
/// @param problem the problem as last observed; its arguments are the alert's labels
/// @param term the driver's term for the affected pool, such as `thin pool`, or empty
/// @param value the last observed value
/// @param level the index of the rule's active step, or -1
/// @param risingSince when the value reached a more severe step, or null
/// @param fallingSince when the value dropped to a less severe step, or null
/// @param changedAt when `level` last changed
/// @param firings the recent times at which it started firing, for flap detection
/// @param announced the last notification that has not been resolved yet, or null
@RecordBuilder
public record Alert(
    String rule,
    Problem problem,
    String term,
    double value,
    int level,
    @Nullable Instant risingSince,
    @Nullable Instant fallingSince,
    Instant changedAt,
    List<Instant> firings,
    @Nullable Announcement announced)
    implements AlertRecordBuilder.With {

  /// The last notification sent for an alert.
  ///
  /// @param level the index of the step
  /// @param severity the step's severity at that time
  /// @param channels the channels that know of the alert
  public record Announcement(int level, Severity severity, Instant at, List<String> channels) {}

  /// The lifecycle phase of an alert.
  public enum Phase {
    /// The condition holds, but the hold time has not elapsed.
    PENDING,
    FIRING,
    /// The condition has ended; the alert is retained for flap detection.
    RESOLVED
  }

  public Alert {

    firings = List.copyOf(firings);
  }

  static Alert initial(String rule, SortedMap<String, String> labels, Instant now) {
    var code =
        ProblemCode.alerts().stream()
            .filter(it -> it.ruleName().equals(rule))
            .findFirst()
            .orElseThrow();
    return new Alert(
        rule,
        Problem.of(code, "", "").withArguments(labels),
        "",
        Double.NaN,
        -1,
        null,
        null,
        now,
        List.of(),
        null);
  }

  /// The labels that identify it among the alerts of its rule.
  public SortedMap<String, String> labels() {
    return problem.arguments();
  }

  /// The UUID of its pool or volume; empty for any other subject.
  public String subject() {
    return problem.subjectId();
  }

  /// The remedies that were planned when it was last seen.
  public List<Remedy> remedies() {
    return problem.remedies();
  }

  public Phase phase() {
    if (level >= 0) {
      return Phase.FIRING;
    }
    return risingSince == null ? Phase.RESOLVED : Phase.PENDING;
  }

  /// The name of the system that it is about; empty when it is about none.
  public String system() {
    return labels().getOrDefault("host", "");
  }

  /// The subject's display name: `vg0/data` for a volume or pool in a group, else its own name;
  /// empty without a subject.
  public String object() {
    if (!problem.subject().isEmpty()) {
      return problem.subject();
    }
    var named = labels().get("object");
    if (named != null) {
      return named;
    }
    var group = labels().getOrDefault("vg", "");
    var pool = labels().getOrDefault("pool", "");
    var volume = labels().getOrDefault("lv", "");
    var place = group.isEmpty() && !volume.isEmpty() ? pool : group;
    var own = volume.isEmpty() ? pool : volume;
    if (place.isEmpty() || own.isEmpty()) {
      return place + own;
    }
    return place + "/" + own;
  }

  /// A stable hash of the rule and labels: 16 hexadecimal digits.
  public String fingerprint() {
    return fingerprint(rule, labels());
  }

  static String fingerprint(String rule, Map<String, String> labels) {
    var text = new StringBuilder(rule);
    new TreeMap<>(labels)
        .forEach((name, value) -> text.append('\0').append(name).append('\0').append(value));
    return Sha256.hex(text.toString()).substring(0, 16);
  }

  /// Returns a copy updated with a new observation.
  Alert withObservation(MetricSample reading) {
    return with()
        .problem(problem.withSubject(object(), reading.subject()).withDetail(reading.because()))
        .value(reading.value())
        .build();
  }

  Alert withRemedies(String newTerm, List<Remedy> remedies) {
    return withTermAndProblem(newTerm, problem.withRemedies(remedies));
  }

  Alert withObject(String name) {
    return withTermAndProblem(term, problem.withSubject(name, subject()));
  }

  Alert withSeverity(Severity severity) {
    return withTermAndProblem(term, problem.withSeverity(severity));
  }

  Alert withAnnouncement(@Nullable Announcement announcement) {
    return withAnnounced(announcement);
  }

  /// Returns a copy at a confirmed level.
  Alert at(int newLevel, Instant since, List<Instant> recent) {
    return with()
        .level(newLevel)
        .risingSince(null)
        .fallingSince(null)
        .changedAt(since)
        .firings(recent)
        .build();
  }

  /// Returns a copy that waits for a hold time to elapse.
  Alert waiting(@Nullable Instant rising, @Nullable Instant falling, List<Instant> recent) {
    return with().risingSince(rising).fallingSince(falling).firings(recent).build();
  }

  private Alert withTermAndProblem(String term, Problem problem) {
    return with().problem(problem).term(term).build();
  }
}
