package io.lumeo.ceph;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;

import io.lumeo.block.StorageException;
import io.lumeo.ceph.report.RbdNamespace;
import io.lumeo.storage.plan.StateFileWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A persistent cache of one immutable numeric attribute that Ceph reports only per image. Without
/// it, every command would start a process per image. Thread-safe.
final class RbdImageAttributeCache {
  /// The query limit per namespace scan; the next scan continues.
  static final int MAX_QUERIES = 200;

  /// The trailing semicolon distinguishes a complete line from a partial one.
  private static final Pattern LINE = Pattern.compile("([^=]+)=(-?\\d{1,18});");

  private final Path directory;

  /// Keyed by namespace uuid, then by key.
  private final Map<String, Map<String, Long>> known = new ConcurrentHashMap<>();

  /// Queries Ceph on a cache miss.
  interface AttributeLoader {
    /// Returns the value for the key and any others from the same query; empty if the image no
    /// longer exists.
    Map<String, Long> load(String key) throws StorageException;
  }

  /// @param directory has a file for each namespace
  RbdImageAttributeCache(Path directory) {
    this.directory = directory;
  }

  /// Returns the values available so far for these keys, and evicts all other keys.
  Map<String, Long> lookUp(
      RbdNamespace namespace, Collection<String> keys, int maxQueries, AttributeLoader loader)
      throws StorageException {
    var before = known.computeIfAbsent(namespace.uuid(), this::load);
    var all = new HashMap<>(before);
    var wanted = new HashMap<String, Long>();
    int queries = 0;
    for (var key : keys) {
      if (!all.containsKey(key) && queries++ < maxQueries) {
        all.putAll(loader.load(key));
      }
      var value = all.get(key);
      if (value != null) {
        wanted.put(key, value);
      }
    }
    if (!wanted.equals(before)) {
      known.put(namespace.uuid(), wanted);
      store(namespace.uuid(), wanted);
    }
    return wanted;
  }

  private Map<String, Long> load(String namespace) {
    try (var lines = Files.lines(directory.resolve(namespace))) {
      return lines
          .map(LINE::matcher)
          .filter(Matcher::matches)
          .collect(toMap(it -> it.group(1), it -> Long.valueOf(it.group(2)), (_, last) -> last));
    } catch (IOException | UncheckedIOException _) {
      return Map.of(); // Ceph is queried again
    }
  }

  private synchronized void store(String namespace, Map<String, Long> values) {
    try {
      StateFileWriter.write(
          directory.resolve(namespace),
          values.entrySet().stream()
              .map(it -> it.getKey() + "=" + it.getValue() + ";\n")
              .collect(joining()));
    } catch (IOException _) {
      // A read-only state directory must not prevent a scan; the next process queries Ceph again.
    }
  }
}
