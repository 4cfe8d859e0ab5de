package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.HelpLayout;
import io.lumeo.cli.LumeoCommand;
import io.lumeo.service.StopSignal;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.testing.Slow;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/// Checks the `--help` output of every command.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CommandHelpTest {
  /// Completion instantiates all commands.
  private final CommandLine root = commandLine("completion");

  @Test
  void theRootHelpFitsOneScreen() {
    assertThat(output("--help").lines())
        .hasSizeLessThan(24)
        .allSatisfy(line -> assertThat(line).hasSizeLessThanOrEqualTo(80))
        .anyMatch(line -> line.startsWith("  iostat "))
        .anyMatch(line -> line.contains("lumeo help all"));
  }

  /// Each line of the resource is a command of an earlier release and its options. `=` marks a
  /// value. Either may be removed only with an upgrade step.
  @Test
  void everyReleasedCommandAndOptionIsStillAccepted() throws IOException {
    var steps = UpgradeSteps.read();
    var softly = new SoftAssertions();
    try (var released = CommandHelpTest.class.getResourceAsStream("/released-commands.txt")) {
      for (var line :
          new String(released.readAllBytes(), StandardCharsets.UTF_8).lines().toList()) {
        var parts = line.split(": ", 2);
        if (!accepts(parts[0])) {
          softly.assertThat(steps.mention(parts[0])).as(parts[0]).isTrue();
          continue;
        }
        for (var option : parts[1].split(" ", -1)) {
          var typed = parts[0] + " " + option;
          softly
              .assertThat(accepts(typed) || steps.mention(option.replace("=", "")))
              .as(typed)
              .isTrue();
        }
      }
    }
    softly.assertAll();
  }

  private boolean accepts(String typed) {
    var command = root;
    for (var word : LumeoCommand.expandArguments(typed.split(" ", -1))) {
      if (command.getSubcommands().containsKey(word)) {
        command = command.getSubcommands().get(word);
        continue;
      }
      var option = command.getCommandSpec().optionsMap().get(word.replaceFirst("=.*", ""));
      if (option == null || (word.contains("=") && option.arity().max() == 0)) {
        return false;
      }
    }
    return command.getSubcommands().isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          serve                                 | up --config
          serve --config=a.yaml                 | up --config=a.yaml
          agent --config a.yaml                 | up --agent-only --config a.yaml
          snap ls -- -l                         | snapshot list -- -l
          snap ls -l                            | snapshot list --output=wide
          """)
  void aliasesKeepTheirArguments(String typed, String current) {
    assertThat(LumeoCommand.expandArguments(typed.split(" "))).containsExactly(current.split(" "));
  }

  @Test
  void aConfigurationExcludesThePoolOptions() {
    assertThat(output("up", "demo", "--config", "a.yaml")).contains("DIR cannot be combined");
    assertThat(output("up", "--config", "--rest", "0")).contains("--rest cannot be combined");
  }

  @Test
  void helpAllListsEveryCommandUnderATopic() {
    var help = output("help", "all");

    assertThat(help)
        .containsSubsequence(
            "Volumes:", "Protection:", "Monitoring:", "Cluster:", "Administration:");
    assertThat(root.getSubcommands().keySet())
        .allSatisfy(name -> assertThat(help).containsOnlyOnce("\n  " + name + "  "));
  }

  @Test
  void ownOptionsAreListedFirst() {
    var create =
        commandLine("volume", "create")
            .parseArgs("volume", "create", "--help")
            .asCommandLineList()
            .getLast();

    assertThat(create.getUsageMessage())
        .containsSubsequence("Options:", "--tag", "Common options:", "--dir", "--system", "--help");
  }

  @Test
  void summariesAreImperativeAndFitOnOneLine() {
    assertThat(
            withSubcommands(root)
                .map(command -> command.getCommandSpec().usageMessage().description()[0]))
        .allSatisfy(
            summary -> assertThat(summary).hasSizeLessThanOrEqualTo(84).doesNotMatch("\\w+s\\b.*"));
  }

  @Test
  @Slow
  void everyHelpEndsWithExamplesThatParse() {
    for (var command : withSubcommands(root).toList()) {
      var examples = HelpLayout.examples(command.getCommandSpec());
      assertThat(examples).as(command.getCommandSpec().qualifiedName()).isNotEmpty();
      assertThat(command.getUsageMessage()).endsWith(examples.getLast() + "\n");
      for (var example : examples) {
        var arguments =
            LumeoCommand.expandArguments(example.substring("lumeo ".length()).split(" "));
        assertThatCode(() -> commandLine(arguments).parseArgs(arguments))
            .as(example)
            .doesNotThrowAnyException();
      }
    }
  }

  private static CommandLine commandLine(String... arguments) {
    var console = CliConsole.system();
    return LumeoCommand.commandLine(
        console,
        Main.entries(ProcessEnvironment.real(), console, new GracefulShutdownHook()),
        arguments);
  }

  private static Stream<CommandLine> withSubcommands(CommandLine command) {
    return Stream.concat(
        Stream.of(command),
        command.getSubcommands().values().stream().flatMap(CommandHelpTest::withSubcommands));
  }

  private static String output(String... typed) {
    var text = new StringWriter();
    var writer = new PrintWriter(text);
    var console =
        new CliConsole(
            new BufferedReader(Reader.nullReader()), writer, writer, () -> false, "lumeo");
    LumeoCommand.run(
        console,
        Main.entries(ProcessEnvironment.real(), console, StopSignal.NEVER),
        LumeoCommand.expandArguments(typed));
    return text.toString();
  }
}
