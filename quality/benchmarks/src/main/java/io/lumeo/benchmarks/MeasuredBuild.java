package io.lumeo.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Identifies the code in a checkout. Documents and tests do not count, so that committing the
/// results of one part does not start a new build.
final class MeasuredBuild {
  private MeasuredBuild() {}

  /// Returns the last commit, followed by a hash of the uncommitted changes if there are any.
  static String of(Path root) throws IOException, InterruptedException {
    var commit = git(root, "log", "-1", "--format=%h", "--abbrev=9").strip();
    var changes = new StringBuilder(git(root, "diff", "HEAD"));
    for (var file : git(root, "ls-files", "-z", "--others", "--exclude-standard").split("\0", -1)) {
      if (Files.isRegularFile(root.resolve(file))) {
        changes.append(file).append(Files.getLastModifiedTime(root.resolve(file)));
      }
    }
    return changes.isEmpty()
        ? commit
        : "%s-dirty-%08x".formatted(commit, changes.toString().hashCode());
  }

  private static String git(Path root, String... arguments)
      throws IOException, InterruptedException {
    var command = new ArrayList<>(List.of("git", "-C", root.toString()));
    command.addAll(List.of(arguments));
    command.addAll(List.of("--", ".", ":!docs", ":!*.md", ":!*/src/test/*"));
    return BenchmarkSubprocess.run(command);
  }
}
