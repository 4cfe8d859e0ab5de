package io.lumeo.server;

import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/// The upgrade steps of the changelog's first entry. A name of the last release may be removed only
/// if they mention it.
record UpgradeSteps(String text) {
  private static final Pattern CODE = Pattern.compile("`([^`]+)`");

  /// Reads them from the repository.
  static UpgradeSteps read() throws IOException {
    var entries = Files.readString(RepositoryPaths.path(Path.of("CHANGELOG.md"))).split("\n## ", 3);
    var sections = entries[1].split("\n### Upgrade steps\n", 2);
    return new UpgradeSteps(sections.length < 2 ? "" : sections[1].split("\n### ", 2)[0]);
  }

  /// Whether a field, value, command or option occurs in code font, and not as part of a longer
  /// name.
  boolean mention(String name) {
    var whole = Pattern.compile("(?<![\\w-])" + Pattern.quote(name) + "(?![\\w-])");
    return CODE.matcher(text).results().anyMatch(code -> whole.matcher(code.group(1)).find());
  }
}
