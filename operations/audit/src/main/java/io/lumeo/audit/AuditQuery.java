package io.lumeo.audit;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/// A filter for audit records. All conditions must match; results are newest first.
///
/// @param from the start time, inclusive
/// @param until the end time, exclusive
/// @param verbs the verbs to match, or empty for all; one that ends with `.` is a prefix:
///   `snapshot.`
/// @param before the upper bound of the sequence number, exclusive
/// @param text terms that must all occur in the record's line, in any case; `a|b` is either
/// @param limit the maximum number of results
@RecordBuilder
public record AuditQuery(
    Optional<Instant> from,
    Optional<Instant> until,
    Optional<String> actor,
    List<String> verbs,
    Optional<String> target,
    Optional<AuditResult> result,
    OptionalLong before,
    Optional<String> text,
    int limit)
    implements AuditQueryRecordBuilder.With {

  // SQLite limits the depth of an expression to 1,000.
  private static final int MAX_TERMS = 30;
  private static final int MAX_ALTERNATIVES = 300;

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

  /// Returns a copy restricted to records before this sequence number.
  public AuditQuery olderThan(long sequence) {
    return withBefore(OptionalLong.of(sequence));
  }

  /// The first terms of [#text], each with its alternatives. A record has the two parts of
  /// `VOLUME@SNAPSHOT` in separate fields.
  List<List<String>> searchTerms() {
    return text.stream()
        .flatMap(all -> Stream.of(all.strip().split("[\\s@]+")))
        .limit(MAX_TERMS)
        .map(term -> Stream.of(term.split("\\|")).limit(MAX_ALTERNATIVES).toList())
        .filter(any -> !any.isEmpty())
        .toList();
  }

  /// Whether a verb is the wanted one, or begins with it if that ends with a dot.
  public static boolean matchesVerb(String verb, String wanted) {
    return wanted.endsWith(".") ? verb.startsWith(wanted) : verb.equals(wanted);
  }

  /// The record of that sequence.
  public static AuditQuery bySequence(long sequence) {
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
