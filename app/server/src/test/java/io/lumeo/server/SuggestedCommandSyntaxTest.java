package io.lumeo.server;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.LumeoCommand;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.StopSignal;
import io.lumeo.service.environment.ProcessEnvironment;
import java.io.BufferedReader;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.Writer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;

/// Parses the command of every remedy, with every way to select storage, with the real parser.
class SuggestedCommandSyntaxTest {
  private static final List<List<String>> SELECTIONS =
      List.of(
          List.of(),
          List.of("--dir", "/srv/pool"),
          List.of("--system", "db1", "--sudo", "--config", "/l.yaml", "--state", "/state"),
          List.of("--meta", "/m", "--data", "/d", "--catalog", "/c"),
          List.of("--credentials", "/admin"));

  /// Values that the parser converts. Placeholders stand for values too.
  private static final Map<String, String> VALUES =
      Map.ofEntries(
          entry("size", "1G"),
          entry("SIZE", "1G"),
          entry("rate", "1M"),
          entry("time", "1d"),
          entry("TIME", "1d"),
          entry("threshold", "80"),
          entry("step", "20"),
          entry("count", "1"),
          entry("mode", "ignore"),
          entry("type", "ext4"),
          entry("task", "monitor"),
          entry("option", "a=b"),
          entry("ROLE", "admin"));

  @Test
  void everySuggestionIsACommandLineThatNamesTheSelectedStorage() {
    var writer = new PrintWriter(Writer.nullWriter());
    var console =
        new CliConsole(new BufferedReader(Reader.nullReader()), writer, writer, () -> false, "");
    var entries = Main.entries(ProcessEnvironment.real(), console, StopSignal.NEVER);
    var softly = new SoftAssertions();
    for (var action : RemedyAction.values()) {
      for (var options : action.isBuiltIn() ? SELECTIONS : List.<List<String>>of()) {
        var values = action.parameters().stream().map(name -> VALUES.getOrDefault(name, name));
        var line = action.of(values.toArray()).withOptions(options).command();
        var arguments =
            LumeoCommand.expandArguments(
                Arrays.stream(line.split(" ", -1))
                    .skip(1)
                    .map(word -> word.matches("[A-Z]+") ? VALUES.getOrDefault(word, word) : word)
                    .toArray(String[]::new));
        softly
            .assertThatCode(() -> {
              var parsed =
                  LumeoCommand.commandLine(console, entries, arguments).parseArgs(arguments);
              var command = parsed.asCommandLineList().getLast().getCommandSpec();
              if (options.contains("--dir") && command.findOption("--dir") != null) {
                assertThat(line).containsAnyOf("--dir", "--system", "--help");
              }
            })
            .as(line)
            .doesNotThrowAnyException();
      }
    }
    softly.assertAll();
  }
}
