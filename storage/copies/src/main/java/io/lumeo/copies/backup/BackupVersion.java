package io.lumeo.copies.backup;

import io.lumeo.copies.restic.ResticSnapshot;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The place of a backup among the others in its repository, independently of any clock.
///
/// Each writer counts its backups. A backup records that count, and the counts of the writers whose
/// work it continues: a version vector (Parker et al., 1983). If neither of two backups follows the
/// other, their writers have diverged.
///
/// @param writer the ID of the state directory that wrote it; empty if unknown
/// @param nonce a random value by which the writer recognizes its own backup, even if an exact
///   clone has the same ID
/// @param counters by writer
public record BackupVersion(String writer, String nonce, Map<String, Long> counters) {
  private static final String WRITER = "lumeo.writer";
  private static final String NONCE = "lumeo.nonce";
  private static final String VERSION = "lumeo.version";
  private static final Predicate<String> IS_ID =
      Pattern.compile("[0-9a-f]{1,64}").asMatchPredicate();
  private static final Pattern COUNTER = Pattern.compile("([0-9a-f]{1,64}):(\\d{1,12})");

  /// Reads the tags. A snapshot without them precedes all others.
  public static BackupVersion of(ResticSnapshot snapshot) {
    var counters = new TreeMap<String, Long>();
    COUNTER
        .matcher(snapshot.tag(VERSION).orElse(""))
        .results()
        .forEach(found -> counters.put(found.group(1), Long.valueOf(found.group(2))));
    return new BackupVersion(
        snapshot.tag(WRITER).filter(IS_ID).orElse(""),
        snapshot.tag(NONCE).filter(IS_ID).orElse(snapshot.id().toString()),
        counters);
  }

  /// The last item of each writer whose work no other writer has continued. There are several if
  /// writers have diverged.
  public static <T> List<T> heads(Collection<T> items, Function<T, BackupVersion> versionOf) {
    var last = new TreeMap<String, T>();
    items.stream()
        .sorted(Comparator.comparingLong(item -> versionOf.apply(item).depth()))
        .forEach(item -> last.put(versionOf.apply(item).writer, item));
    var versions = last.values().stream().map(versionOf).toList();
    return last.values().stream()
        .filter(item -> versions.stream().noneMatch(other -> other.follows(versionOf.apply(item))))
        .toList();
  }

  /// The restic tags that record it.
  public List<String> tags() {
    return List.of(
        WRITER + "=" + writer,
        NONCE + "=" + nonce,
        new TreeMap<>(counters)
            .entrySet().stream()
                .map(counter -> counter.getKey() + ":" + counter.getValue())
                .collect(Collectors.joining("+", VERSION + "=", "")));
  }

  /// Whether this backup was written after another, in the same history.
  public boolean follows(BackupVersion other) {
    return depth() > other.depth()
        && counters.getOrDefault(other.writer, 0L) >= other.counters.getOrDefault(other.writer, 0L);
  }

  /// A number that is larger than that of every backup that this one follows.
  public long depth() {
    return counters.values().stream().mapToLong(Long::longValue).sum();
  }
}
