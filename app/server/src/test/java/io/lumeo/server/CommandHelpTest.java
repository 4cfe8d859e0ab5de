package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.HelpLayout;
import io.lumeo.cli.LumeoCommand;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.testing.Slow;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import picocli.CommandLine;

/// Checks the `--help` output of every command.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CommandHelpTest {
  /// Completion instantiates all commands.
  private final CommandLine root = commandLine("completion");

  @Test
  void theRootHelpListsEveryCommandUnderATopic() {
    var help = root.getUsageMessage();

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
        .containsSubsequence("Options:", "--tag", "Common options:", "--dir", "--host", "--help");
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
}
