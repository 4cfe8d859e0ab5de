package io.lumeo.cli.pools;

import io.lumeo.cli.Console;
import io.lumeo.cli.Lumeo;
import io.lumeo.cli.PoolLocation;
import io.lumeo.cli.Variables;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;

/// Runs the plain forms of `pool check` and `pool dump` without picocli, which takes longer to
/// start than they take for millions of mappings. Plain is: with nothing more, with `FILE`, with
/// `--meta FILE` or with `--dir DIR`. `bin/lumeo` knows these forms too, and has a cache for them.
public final class QuickStart {
  private QuickStart() {}

  /// Returns the exit code; empty, and nothing was done, if `words` are not such a command.
  public static OptionalInt run(Console console, String... words) {
    if (words.length < 2
        || !words[0].equals("pool")
        || !List.of("check", "dump").contains(words[1])) {
      return OptionalInt.empty();
    }
    try {
      // These forms change nothing, so there is nothing to record.
      var session = new PoolSession((_, _) -> (_, _) -> {}, console, Variables.real());
      var rest = List.of(words).subList(2, words.length);
      if (words[1].equals("check")) {
        var check = new PoolCheck(session);
        return take(rest, check.ask) ? OptionalInt.of(check.call()) : OptionalInt.empty();
      }
      var dump = new PoolDump(session);
      return take(rest, dump.where) ? OptionalInt.of(dump.call()) : OptionalInt.empty();
    } catch (IOException | RuntimeException e) {
      return OptionalInt.of(new Lumeo(console).fail(e));
    }
  }

  /// Returns false if the words are not of a plain form.
  private static boolean take(List<String> words, PoolLocation location) throws IOException {
    if (words.isEmpty()) {
      return true;
    }
    var path = words.getLast();
    if (words.size() > 2 || path.startsWith("-") || path.startsWith("@")) {
      return false;
    }
    switch (words.size() == 1 ? "--meta" : words.getFirst()) {
      case "--meta" -> location.takeMetadata(Path.of(path));
      case "--dir" -> location.takeDirectory(Path.of(path));
      default -> {
        return false;
      }
    }
    return true;
  }
}
