package io.lumeo.alerts;

import io.lumeo.alerts.metrics.Observation;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.Records;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.Severity;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A [Problem] with the state that is kept between two evaluations.
///
/// @param rule the name by which routes and silences match it
/// @param problem as it was last seen; its arguments are the alert's labels
/// @param term what its driver calls the pool that it is about, or empty: `thin pool`
/// @param value as it was last seen
/// @param level the index of the rule's step that is believed, -1 when none is
/// @param risingSince since when the value asks for a graver step, or null
/// @param fallingSince since when it asks for a milder one, or null
/// @param changedAt when `level` last changed
/// @param firings when it began to fire, of late; many of them are flapping
/// @param announced what people were last told and have not been told is over, or null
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
    @Nullable Announcement announced) {

  /// What people were told.
  ///
  /// @param level the step
  /// @param severity of that step then
  public record Announcement(int level, Severity severity, Instant at) {}

  /// Where an alert is in its life.
  public enum Phase {
    /// Seen, and not yet for long enough to be believed.
    PENDING,
    FIRING,
    /// Well again; remembered for a while, in case it comes back.
    RESOLVED
  }

  public Alert {

    firings = List.copyOf(firings);
  }

  static Alert unseen(String rule, SortedMap<String, String> labels, Instant now) {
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

  /// The same for the same rule and labels, for ever: 16 hexadecimal digits.
  public String fingerprint() {
    return fingerprint(rule, labels());
  }

  static String fingerprint(String rule, Map<String, String> labels) {
    var text = new StringBuilder(rule);
    new TreeMap<>(labels)
        .forEach((name, value) -> text.append('\0').append(name).append('\0').append(value));
    return Sha256.hex(text.toString()).substring(0, 16);
  }

  /// The same with what was seen of it now.
  Alert seen(Observation reading) {
    return new Alert(
        rule,
        problem.withSubject(object(), reading.subject()).withDetail(reading.because()),
        term,
        reading.value(),
        level,
        risingSince,
        fallingSince,
        changedAt,
        firings,
        announced);
  }

  Alert advised(String newTerm, List<Remedy> remedies) {
    return Records.with(this, Map.of("term", newTerm, "problem", problem.withRemedies(remedies)));
  }

  Alert withObject(String name) {
    return Records.with(this, "problem", problem.withSubject(name, subject()));
  }

  Alert withSeverity(Severity severity) {
    return Records.with(this, "problem", problem.withSeverity(severity));
  }

  Alert told(@Nullable Announcement what) {
    return with(level, risingSince, fallingSince, changedAt, firings, what);
  }

  /// The same at a level that the value has settled at.
  Alert at(int newLevel, Instant since, List<Instant> recent) {
    return with(newLevel, null, null, since, recent, announced);
  }

  /// The same while it waits for a hold time, up or down.
  Alert waiting(@Nullable Instant rising, @Nullable Instant falling, List<Instant> recent) {
    return with(level, rising, falling, changedAt, recent, announced);
  }

  private Alert with(
      int step,
      @Nullable Instant rising,
      @Nullable Instant falling,
      Instant changed,
      List<Instant> recent,
      @Nullable Announcement what) {
    return new Alert(rule, problem, term, value, step, rising, falling, changed, recent, what);
  }
}
