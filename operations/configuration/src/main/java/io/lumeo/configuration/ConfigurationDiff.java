package io.lumeo.configuration;

import com.github.difflib.UnifiedDiffUtils;
import com.github.difflib.algorithm.myers.MyersDiff;
import com.github.difflib.patch.Patch;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.configuration.syntax.SecretMasker;
import java.util.List;
import java.util.stream.Stream;

/// Shows a configuration, or the diff of two, with secrets masked.
public final class ConfigurationDiff {
  private static final int CONTEXT_LINES = 3;

  private ConfigurationDiff() {}

  /// Concatenates the files, each under its name.
  public static String show(List<ConfigSourceFile> sources) {
    var shown = new StringBuilder();
    for (var source : sources) {
      shown.append("# %s\n".formatted(source.file())).append(SecretMasker.mask(source));
      if (!source.text().endsWith("\n")) {
        shown.append('\n');
      }
    }
    return shown.toString();
  }

  /// Returns a unified diff, or an empty string if nothing differs.
  ///
  /// @param fromName the label of the old side, such as `version 3`
  /// @param toName the label of the new side
  public static String between(
      String fromName, List<ConfigSourceFile> from, String toName, List<ConfigSourceFile> to) {
    var diff = new StringBuilder();
    for (var file :
        Stream.concat(from.stream(), to.stream()).map(ConfigSourceFile::file).distinct().toList()) {
      var old = find(from, file);
      var now = find(to, file);
      // The real lines are compared and the masked ones shown, so a changed secret is a changed
      // line.
      var changes =
          new MyersDiff<String>()
              .computeDiff(old.text().lines().toList(), now.text().lines().toList(), null);
      var shown = SecretMasker.mask(old).lines().toList();
      var patch = Patch.generate(shown, SecretMasker.mask(now).lines().toList(), changes);
      UnifiedDiffUtils.generateUnifiedDiff(
              "%s (%s)".formatted(file, fromName),
              "%s (%s)".formatted(file, toName),
              shown,
              patch,
              CONTEXT_LINES)
          .forEach(line -> diff.append(line).append('\n'));
    }
    return diff.toString();
  }

  /// A file that one side lacks counts as empty.
  private static ConfigSourceFile find(List<ConfigSourceFile> sources, String file) {
    return sources.stream()
        .filter(source -> source.file().equals(file))
        .findFirst()
        .orElse(new ConfigSourceFile(file, ""));
  }
}
