package io.lumeo.service.monitoring;

import io.lumeo.common.text.YamlWriter;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.problem.RemedyAction;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The configuration file that holds only the silences added by command.
///
/// @param silences each as its lines: `host: 'db*'`, `until: '2026-03-01T14:00:00Z'`
record SilenceFile(List<List<String>> silences) {
  static final String NAME = "conf.d/silences.yaml";
  private static final String HEAD =
      "# Written by '%s'.\nalerts:\n  silences:\n"
          .formatted(RemedyAction.SILENCE_ALERTS.of().command());
  private static final String ENTRY = "    - ";
  private static final String NEXT_LINE = "\n      ";

  /// Matches the lines that define a silence's scope.
  private static final Pattern SELECTS = Pattern.compile("(host|object|rule): .*");

  /// Parses the file from a configuration's sources; empty if it does not exist.
  static SilenceFile in(List<ConfigSourceFile> sources) {
    return new SilenceFile(
        sources.stream()
            .filter(source -> source.file().equals(NAME))
            .flatMap(source -> Stream.of(source.text().split("(?m)^" + ENTRY)).skip(1))
            .map(entry -> entry.lines().map(String::strip).toList())
            .toList());
  }

  /// A line of a silence.
  static String line(String key, String value) {
    return key + ": " + YamlWriter.quoted(value);
  }

  SilenceFile with(List<String> silence) {
    return new SilenceFile(Stream.concat(silences.stream(), Stream.of(silence)).toList());
  }

  /// Returns a copy without the silences that have exactly this scope.
  SilenceFile without(List<String> selection) {
    return new SilenceFile(
        silences.stream().filter(silence -> !selects(silence).equals(selection)).toList());
  }

  private static List<String> selects(List<String> silence) {
    return silence.stream().filter(line -> SELECTS.matcher(line).matches()).toList();
  }

  /// Formats the scopes of all silences.
  String selections() {
    return silences.stream()
        .map(silence -> String.join(", ", selects(silence)))
        .distinct()
        .sorted()
        .collect(Collectors.joining("; "));
  }

  /// The configuration with this file in place of the one it had.
  List<ConfigSourceFile> replacedIn(List<ConfigSourceFile> sources) {
    var all = new ArrayList<>(sources);
    all.removeIf(source -> source.file().equals(NAME));
    if (!silences.isEmpty()) {
      all.add(new ConfigSourceFile(NAME, text()));
    }
    return all;
  }

  private String text() {
    return silences.stream()
        .map(silence -> String.join(NEXT_LINE, silence))
        .collect(Collectors.joining("\n" + ENTRY, HEAD + ENTRY, "\n"));
  }
}
