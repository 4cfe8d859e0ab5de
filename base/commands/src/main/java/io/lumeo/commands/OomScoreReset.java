package io.lumeo.commands;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Keeps hooks and other programs from inheriting a daemon's protection from the OOM killer, which
/// would otherwise spare one that leaks memory, and kill the host's databases instead.
///
/// @param ownScore the `oom_score_adj` of this process
record OomScoreReset(int ownScore) {
  static final OomScoreReset OF_THIS_PROCESS = new OomScoreReset(readOwnScore());

  /// The child resets its own score, because it could fork before its parent had done that.
  private static final String SCRIPT =
      "{ echo 0 >/proc/self/oom_score_adj; } 2>/dev/null; exec \"$@\"";

  /// Returns the command line to start. A program that cannot start is left to fail as usual.
  List<String> wrap(List<String> line) {
    return ownScore < 0
            && Files.isExecutable(Path.of(line.getFirst()))
            && Files.isExecutable(Path.of("/bin/sh"))
        ? Stream.concat(Stream.of("/bin/sh", "-c", SCRIPT, "sh"), line.stream()).toList()
        : line;
  }

  private static int readOwnScore() {
    try {
      return Integer.parseInt(Files.readAllLines(Path.of("/proc/self/oom_score_adj")).getFirst());
    } catch (IOException _) {
      return 0; // without /proc, a child could not reset it either
    }
  }
}
