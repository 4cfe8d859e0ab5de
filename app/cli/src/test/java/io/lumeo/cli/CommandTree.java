package io.lumeo.cli;

import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.cli.operations.CliCommandRegistry;
import io.lumeo.service.StopSignal;
import java.io.BufferedReader;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;

/// The picocli model of all commands except `up`. Tests that iterate over it cover new commands
/// automatically.
final class CommandTree {
  final CliConsole console;
  final List<SubcommandDefinition> entries;
  private final CommandLine root;

  CommandTree(Path directory) {
    console =
        new CliConsole(
            new BufferedReader(new StringReader("")),
            new PrintWriter(new StringWriter()),
            new PrintWriter(new StringWriter()),
            () -> false,
            "lumeo");
    var environment = new HostFixture(directory, HostFixture.example()).processEnvironment();
    entries = CliCommandRegistry.entries(environment, console, StopSignal.NEVER);
    // Only the completion command instantiates all subcommands.
    root = LumeoCommand.commandLine(console, entries, "completion");
  }

  Stream<CommandLine> commands() {
    return all(root).filter(command -> command.getSubcommands().isEmpty());
  }

  /// The commands that have all these options, as they are typed: `volume delete`.
  Set<String> having(String... options) {
    return all(root)
        .filter(command ->
            Arrays.stream(options)
                .allMatch(option -> command.getCommandSpec().findOption(option) != null))
        .map(command -> command.getCommandSpec().qualifiedName(" ").replaceFirst("^lumeo ", ""))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /// Returns the matching commands that operate on pool files. The host and operations tests cover
  /// the rest.
  Set<String> ofPools(String... options) {
    var commands = having(options);
    commands.retainAll(having("--catalog"));
    commands.removeIf(command ->
        command.matches(
            "(backup|lvm|plan|replica|system) .*|forecast|\\w+ copy|snapshot (diff|find|history|hold|release|restore|verify)"));
    return commands;
  }

  private static Stream<CommandLine> all(CommandLine line) {
    return Stream.concat(
        Stream.of(line), line.getSubcommands().values().stream().flatMap(CommandTree::all));
  }
}
