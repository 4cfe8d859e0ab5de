package io.lumeo.audit;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/// Searches the log files for records no longer indexed, newest file first, skipping files that
/// cannot match.
final class AuditSearch {
  private final AuditQuery query;
  private final long before;

  /// A matching line contains all of the terms and one of the verb prefixes.
  private final List<String> terms;

  private final List<String> verbs;

  /// Each term of the query's text, with its alternatives.
  private final List<List<String>> searched;

  private final List<AuditRecord> found = new ArrayList<>();

  private AuditSearch(AuditQuery query, long before) {
    this.query = query;
    this.before = before;
    terms =
        Stream.of(query.actor(), query.target(), query.result().map(AuditResult::label))
            .flatMap(Optional::stream)
            .map(AuditLineCodec::quoted)
            .toList();
    searched =
        query.searchTerms().stream()
            .map(any -> any.stream().map(AuditSearch::lower).toList())
            .toList();
    verbs =
        query.verbs().stream()
            .map(AuditLineCodec::quoted)
            .map(verb -> verb.substring(0, verb.length() - 1))
            .toList();
  }

  /// The records that fit, the latest first.
  ///
  /// @param before only those with a lower sequence than this
  static List<AuditRecord> find(AuditLogLocation location, AuditQuery query, long before)
      throws IOException {
    while (true) {
      try {
        return new AuditSearch(query, before).in(AuditSegment.all(location.file()));
      } catch (NoSuchFileException renamed) {
        // The log was just rotated, so this file has another name now.
      }
    }
  }

  private List<AuditRecord> in(List<AuditSegment> segments) throws IOException {
    for (var segment : segments.reversed()) {
      var isIndexed = segment.first().isPresent() && segment.first().get() >= before;
      if (!isIndexed && !read(segment)) {
        break;
      }
    }
    return found;
  }

  /// Adds a file's matches, and returns whether to search older files.
  private boolean read(AuditSegment segment) throws IOException {
    int missing = query.limit() - found.size();
    var latest = new ArrayDeque<AuditRecord>();
    boolean searchOlder = true;
    try (var lines = new AuditLineReader(segment.file())) {
      boolean isFirst = true;
      for (var line = lines.next(); line.terminated(); line = lines.next()) {
        var text = line.text();
        if (!isFirst && !mayMatch(text)) {
          continue;
        }
        var link = line.link();
        if (link.isPresent() && link.get().sequence() >= before) {
          break;
        }
        if (link.isPresent()) {
          var item = AuditLineCodec.read(text);
          searchOlder &=
              !isFirst || query.from().isEmpty() || item.time().isAfter(query.from().get());
          isFirst = false;
          if (matches(item, text)) {
            latest.addFirst(item);
          }
          if (latest.size() > missing) {
            latest.removeLast();
          }
        }
      }
    }
    found.addAll(latest);
    return searchOlder && found.size() < query.limit();
  }

  /// A cheap substring filter that avoids hashing and parsing most lines.
  private boolean mayMatch(String line) {
    return terms.stream().allMatch(line::contains)
        && (verbs.isEmpty() || verbs.stream().anyMatch(line::contains))
        && hasText(line);
  }

  private boolean hasText(String line) {
    var lowered = searched.isEmpty() ? "" : lower(line);
    return searched.stream().allMatch(any -> any.stream().anyMatch(lowered::contains));
  }

  private boolean matches(AuditRecord item, String line) {
    var entry = item.entry();
    return query.from().stream().noneMatch(item.time()::isBefore)
        && query.until().stream().allMatch(item.time()::isBefore)
        && query.actor().stream().allMatch(entry.actor()::equals)
        && (query.verbs().isEmpty()
            || query.verbs().stream().anyMatch(verb -> AuditQuery.matchesVerb(entry.verb(), verb)))
        && query.result().stream().allMatch(entry.result()::equals)
        && query.target().stream().allMatch(entry.targets()::contains)
        && isBefore(query.before(), item.sequence())
        && hasText(line);
  }

  private static boolean isBefore(OptionalLong limit, long sequence) {
    return limit.isEmpty() || sequence < limit.getAsLong();
  }

  private static String lower(String text) {
    return text.toLowerCase(Locale.ROOT);
  }
}
