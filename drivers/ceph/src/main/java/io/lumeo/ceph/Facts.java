package io.lumeo.ceph;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;

import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.plan.StateFiles;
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

/// Numbers of one kind that Ceph tells only of one image at a time, and that never change. Each is
/// asked once and kept in a file, or every command would start a process for every image. Safe for
/// use by several threads.
final class Facts {
  /// Questions in one look at a namespace; the next look goes on.
  static final int MOST_ASKED = 200;

  /// Its last sign tells a whole line from one that was cut, or is being written.
  private static final Pattern LINE = Pattern.compile("([^=]+)=(-?\\d{1,18});");

  private final Path directory;

  /// By the uuids of the namespaces, then by keys.
  private final Map<String, Map<String, Long>> known = new ConcurrentHashMap<>();

  /// Asks Ceph.
  interface Question {
    /// The answer for that key, and for others that come with it; none if it is gone.
    Map<String, Long> ask(String key) throws StorageFailure;
  }

  /// @param directory has a file for each namespace
  Facts(Path directory) {
    this.directory = directory;
  }

  /// Those of these keys, as far as they are known by now. All others are forgotten.
  Map<String, Long> of(
      Namespace namespace, Collection<String> keys, int mostAsked, Question question)
      throws StorageFailure {
    var before = known.computeIfAbsent(namespace.uuid(), this::load);
    var all = new HashMap<>(before);
    var wanted = new HashMap<String, Long>();
    int asked = 0;
    for (var key : keys) {
      if (!all.containsKey(key) && asked++ < mostAsked) {
        all.putAll(question.ask(key));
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
      return Map.of(); // Ceph is asked again
    }
  }

  private synchronized void store(String namespace, Map<String, Long> facts) {
    try {
      StateFiles.write(
          directory.resolve(namespace),
          facts.entrySet().stream()
              .map(it -> it.getKey() + "=" + it.getValue() + ";\n")
              .collect(joining()));
    } catch (IOException _) {
      // Who may only read the state directory can still look; the next process asks Ceph again.
    }
  }
}
