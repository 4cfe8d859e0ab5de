package io.lumeo.audit;

import io.lumeo.storage.Records;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

/// A filter for audit records; all conditions must match, and the latest come first.
///
/// @param from the earliest time, included
/// @param until the latest time, excluded
/// @param verb the whole verb, or the beginning of one when it ends with `.`: `snapshot.`
/// @param before only records with a lower sequence than this
/// @param text only those that say this anywhere, in any case
/// @param limit at most so many
public record AuditQuery(
    Optional<Instant> from,
    Optional<Instant> until,
    Optional<String> actor,
    Optional<String> verb,
    Optional<String> target,
    Optional<AuditResult> result,
    OptionalLong before,
    Optional<String> text,
    int limit) {

  /// A query that begins with the latest record.
  public AuditQuery(
      Optional<Instant> from,
      Optional<Instant> until,
      Optional<String> actor,
      Optional<String> verb,
      Optional<String> target,
      Optional<AuditResult> result,
      int limit) {
    this(from, until, actor, verb, target, result, OptionalLong.empty(), Optional.empty(), limit);
  }

  /// The same, with at most so many.
  AuditQuery limitedTo(int most) {
    return new AuditQuery(from, until, actor, verb, target, result, before, text, most);
  }

  /// The record of that sequence.
  public static AuditQuery only(long sequence) {
    return Records.with(latest(1), "before", OptionalLong.of(sequence + 1));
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
