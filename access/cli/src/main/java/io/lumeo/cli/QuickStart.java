package io.lumeo.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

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
      var ask = options(List.of(words).subList(2, words.length));
      if (ask == null) {
        return OptionalInt.empty();
      }
      var commands = new PoolCommands(new Session(new PoolConnector(), console));
      if (words[1].equals("check")) {
        return OptionalInt.of(commands.check(ask, false, null));
      }
      commands.dump(ask, null);
      return OptionalInt.of(ExitCode.OK.code());
    } catch (IOException | RuntimeException e) {
      return OptionalInt.of(new Lumeo(console).fail(e));
    }
  }

  private static @Nullable ReadOptions options(List<String> words) {
    var ask = new ReadOptions();
    if (words.isEmpty()) {
      return ask;
    }
    var path = words.getLast();
    if (words.size() > 2 || path.startsWith("-") || path.startsWith("@")) {
      return null;
    }
    switch (words.size() == 1 ? "--meta" : words.getFirst()) {
      case "--meta" -> ask.twoFiles.metadata = Path.of(path);
      case "--dir" -> ask.directory = Path.of(path);
      default -> {
        return null;
      }
    }
    return ask;
  }
}
