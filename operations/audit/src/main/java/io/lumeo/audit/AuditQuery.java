package io.lumeo.audit;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// A filter for audit records; all conditions must match, and the latest come first.
///
/// @param from the earliest time, included
/// @param until the latest time, excluded
/// @param verbs any of these, or any at all if there are none; each is a whole verb, or the
///   beginning of one when it ends with `.`: `snapshot.`
/// @param before only records with a lower sequence than this
/// @param text only those that say this anywhere, in any case
/// @param limit at most so many
public record AuditQuery(
    Optional<Instant> from,
    Optional<Instant> until,
    Optional<String> actor,
    List<String> verbs,
    Optional<String> target,
    Optional<AuditResult> result,
    OptionalLong before,
    Optional<String> text,
    int limit) {

  public AuditQuery {
    verbs = List.copyOf(verbs);
  }

  /// A query that begins with the latest record.
  public AuditQuery(
      Optional<Instant> from,
      Optional<Instant> until,
      Optional<String> actor,
      Optional<String> verb,
      Optional<String> target,
      Optional<AuditResult> result,
      int limit) {
    this(
        from,
        until,
        actor,
        verb.stream().toList(),
        target,
        result,
        OptionalLong.empty(),
        Optional.empty(),
        limit);
  }

  /// The same, with at most so many.
  public AuditQuery limitedTo(int most) {
    return new AuditQuery(from, until, actor, verbs, target, result, before, text, most);
  }

  /// The same, for these [#verbs].
  public AuditQuery withVerbs(List<String> any) {
    return new AuditQuery(from, until, actor, any, target, result, before, text, limit);
  }

  /// The same, for the records before the one of that sequence.
  public AuditQuery olderThan(long sequence) {
    return new AuditQuery(
        from, until, actor, verbs, target, result, OptionalLong.of(sequence), text, limit);
  }

  /// Whether a verb is the wanted one, or begins with it if that ends with a dot.
  public static boolean isVerb(String verb, String wanted) {
    return wanted.endsWith(".") ? verb.startsWith(wanted) : verb.equals(wanted);
  }

  /// The record of that sequence.
  public static AuditQuery only(long sequence) {
    return latest(1).olderThan(sequence + 1);
  }

  /// The latest `limit` records.
  public static AuditQuery latest(int limit) {
    return new AuditQuery(
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        limit);
  }
}
