package io.lumeo.alerts;

import io.lumeo.storage.Advice;
import io.lumeo.storage.Records;
import io.lumeo.storage.Sha256;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// An alert: a rule, the labels of its subject, and the state kept between two evaluations.
///
/// @param subject the uuid of the pool or volume that it is about; empty for anything else
/// @param term what its driver calls the pool that it is about, or empty: `thin pool`
/// @param value as it was last seen
/// @param because why it was so then, or empty
/// @param level the index of the rule's step that is believed, -1 when none is
/// @param risingSince since when the value asks for a graver step, or null
/// @param fallingSince since when it asks for a milder one, or null
/// @param changedAt when `level` last changed
/// @param firings when it began to fire, of late; many of them are flapping
/// @param announced what people were last told and have not been told is over, or null
/// @param advice what would mend it, as planned when it was last seen
public record Alert(
    String rule,
    SortedMap<String, String> labels,
    String subject,
    String term,
    double value,
    String because,
    int level,
    @Nullable Instant risingSince,
    @Nullable Instant fallingSince,
    Instant changedAt,
    List<Instant> firings,
    @Nullable Announcement announced,
    List<Advice> advice) {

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
    labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
    firings = List.copyOf(firings);
    advice = List.copyOf(advice);
  }

  static Alert unseen(String rule, SortedMap<String, String> labels, Instant now) {
    return new Alert(
        rule, labels, "", "", Double.NaN, "", -1, null, null, now, List.of(), null, List.of());
  }

  public Phase phase() {
    if (level >= 0) {
      return Phase.FIRING;
    }
    return risingSince == null ? Phase.RESOLVED : Phase.PENDING;
  }

  /// The name of the system that it is about; empty when it is about none.
  public String system() {
    return labels.getOrDefault("host", "");
  }

  /// The subject's display name: `vg0/data` for a volume or pool in a group, else its own name;
  /// empty without a subject.
  public String object() {
    var named = labels.get("object");
    if (named != null) {
      return named;
    }
    var group = labels.getOrDefault("vg", "");
    var pool = labels.getOrDefault("pool", "");
    var volume = labels.getOrDefault("lv", "");
    var place = group.isEmpty() && !volume.isEmpty() ? pool : group;
    var own = volume.isEmpty() ? pool : volume;
    if (place.isEmpty() || own.isEmpty()) {
      return place + own;
    }
    return place + "/" + own;
  }

  /// The same for the same rule and labels, for ever: 16 hexadecimal digits.
  public String fingerprint() {
    return fingerprint(rule, labels);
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
        labels,
        reading.subject(),
        term,
        reading.value(),
        reading.because(),
        level,
        risingSince,
        fallingSince,
        changedAt,
        firings,
        announced,
        advice);
  }

  Alert advised(String newTerm, List<Advice> newAdvice) {
    return Records.with(Records.with(this, "term", newTerm), "advice", newAdvice);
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
    return new Alert(
        rule, labels, subject, term, value, because, step, rising, falling, changed, recent, what,
        advice);
  }
}
