package io.lumeo.configuration;

import java.util.List;
import java.util.stream.Stream;

/// Shows a configuration, or the diff of two, with secrets masked.
public final class ConfigurationDiff {
  private ConfigurationDiff() {}

  /// The text of the files, one after the other under their names.
  public static String show(List<SourceText> sources) {
    var shown = new StringBuilder();
    for (var source : sources) {
      shown.append("# %s\n".formatted(source.file())).append(Mask.text(source));
      if (!source.text().endsWith("\n")) {
        shown.append('\n');
      }
    }
    return shown.toString();
  }

  /// The difference in the form of `diff -u`, file by file; empty if there is none.
  ///
  /// @param fromName what the old one is called: `version 3`
  /// @param toName what the new one is called
  public static String between(
      String fromName, List<SourceText> from, String toName, List<SourceText> to) {
    var diff = new StringBuilder();
    for (var file :
        Stream.concat(from.stream(), to.stream()).map(SourceText::file).distinct().toList()) {
      var old = find(from, file);
      var now = find(to, file);
      diff.append(
          UnifiedDiff.of(
              "%s (%s)".formatted(file, fromName),
              old.text(),
              Mask.text(old),
              "%s (%s)".formatted(file, toName),
              now.text(),
              Mask.text(now)));
    }
    return diff.toString();
  }

  /// A file that one side lacks counts as empty.
  private static SourceText find(List<SourceText> sources, String file) {
    return sources.stream()
        .filter(source -> source.file().equals(file))
        .findFirst()
        .orElse(new SourceText(file, ""));
  }
}
