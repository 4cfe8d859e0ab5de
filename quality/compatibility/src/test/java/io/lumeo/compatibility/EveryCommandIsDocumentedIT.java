package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.ExitCode;
import io.lumeo.server.InProcessCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Verifies that the manual, the messages and the CLI agree on commands, options and exit codes.
/// The CLI help is the reference.
@Tag("docs")
@Tag("cli")
@Tag("service")
class EveryCommandIsDocumentedIT {
  private static final Path ROOT = Path.of(System.getProperty("lumeo.root")).toAbsolutePath();

  private static final Map<List<String>, String> HELP = new ConcurrentHashMap<>();

  /// Matches an entry in a command list: two spaces, the name and a description.
  private static final Pattern LISTED = Pattern.compile("(?m)^  ([a-z-]+)(?:, [a-z-]+)*  +\\S");

  /// Code in a page: a block or a span.
  private static final Pattern CODE = Pattern.compile("(?s)```.*?```|`[^`]+`");

  private static final Pattern CALL = Pattern.compile("lumeo((?: [a-z][a-z-]*)+)((?: --[a-z-]+)*)");

  /// Matches a command suggested in a message.
  private static final Pattern ADVICE = Pattern.compile("'lumeo [^']*'");

  @Test
  void theManualKnowsEveryCommand() throws IOException {
    var text = String.join("\n", pages());
    commands()
        .forEach((command, subcommands) -> {
          if (subcommands.isEmpty()) {
            assertThat(text).contains("lumeo " + command);
          }
        });
  }

  @Test
  void everyCommandInTheManualExists() throws IOException {
    var commands = commands();
    for (var page : pages()) {
      checkCalls(commands, CODE.matcher(page));
    }
  }

  @Test
  void everyCommandInAMessageExists() throws IOException {
    var commands = commands();
    for (var parent :
        List.of("base", "engine", "net", "storage", "cluster", "drivers", "operations", "app")) {
      for (var source : texts(ROOT.resolve(parent), "(.*/)?src/main/.*\\.java")) {
        checkCalls(commands, ADVICE.matcher(source));
      }
    }
  }

  private static void checkCalls(Map<String, Set<String>> commands, Matcher code) {
    while (code.find()) {
      var calls = CALL.matcher(code.group());
      while (calls.find()) {
        checkCall(commands, calls);
      }
    }
  }

  /// Consumes arguments as long as they name subcommands.
  private static void checkCall(Map<String, Set<String>> commands, Matcher call) {
    var path = new ArrayList<String>();
    for (var word : call.group(1).strip().split(" ", -1)) {
      var subcommands = commands.getOrDefault(String.join(" ", path), Set.of());
      if (subcommands.isEmpty() || path.equals(List.of("help"))) {
        break; // The remaining words are arguments.
      }
      assertThat(subcommands).as(call.group()).contains(word);
      path.add(word);
    }
    if (!call.group(2).isEmpty()) {
      path.add("--help");
      var help = help(path.toArray(String[]::new));
      assertThat(help).as(call.group()).contains(call.group(2).strip().split(" ", -1));
    }
  }

  @Test
  void theTableOfExitCodesIsThatOfTheCommand() throws IOException {
    var rows =
        Files.readString(ROOT.resolve("docs/reference/exit-codes.md"))
            .lines()
            .filter(line -> line.matches("\\| \\d.*"))
            .toList();
    assertThat(rows)
        .isEqualTo(
            Arrays.stream(ExitCode.values())
                .map(code -> "| %d | %s |".formatted(code.code(), code.meaning()))
                .toList());
  }

  /// Maps each command path to the subcommands listed in its help. The path `""` has the top-level
  /// commands.
  private static Map<String, Set<String>> commands() {
    var commands = new TreeMap<String, Set<String>>();
    collect(List.of(), commands);
    assertThat(commands).containsKeys("up", "pool create", "completion", "lvm snapshot extend");
    return commands;
  }

  private static void collect(List<String> path, Map<String, Set<String>> commands) {
    var arguments = new ArrayList<>(path);
    arguments.add("--help");
    var subcommands =
        path.isEmpty() ? listed("help", "all") : listed(arguments.toArray(String[]::new));
    commands.put(String.join(" ", path), subcommands);
    for (var subcommand : subcommands) {
      var longer = new ArrayList<>(path);
      longer.add(subcommand);
      collect(longer, commands);
    }
  }

  private static Set<String> listed(String... arguments) {
    var help = help(arguments);
    var begin = Math.max(help.indexOf("\nCommands:\n"), help.indexOf("Volumes:\n"));
    var names = new TreeSet<String>();
    if (begin >= 0) {
      var matcher = LISTED.matcher(help.substring(begin).split("\n(Examples|Options):\n", 2)[0]);
      while (matcher.find()) {
        names.add(matcher.group(1));
      }
    }

    return names;
  }

  /// Returns the cached help of a command.
  private static String help(String... arguments) {
    return HELP.computeIfAbsent(List.of(arguments), EveryCommandIsDocumentedIT::ask);
  }

  private static String ask(List<String> arguments) {
    return InProcessCli.run(arguments.toArray()).expectSuccess().stdout();
  }

  private static List<String> pages() throws IOException {
    var pages = new ArrayList<>(texts(ROOT.resolve("docs"), ".*\\.md"));
    pages.add(Files.readString(ROOT.resolve("README.md")));
    return pages;
  }

  /// The texts of the files whose path from `directory` matches `pattern`. The directories above it
  /// do not count, as a checkout may be called anything.
  private static List<String> texts(Path directory, String pattern) throws IOException {
    var texts = new ArrayList<String>();
    try (var files = Files.walk(directory)) {
      var matching = files.filter(path -> directory.relativize(path).toString().matches(pattern));
      for (var file : matching.sorted().toList()) {
        texts.add(Files.readString(file));
      }
    }
    assertThat(texts).as("files below " + directory).isNotEmpty();
    return texts;
  }
}
