package io.lumeo.server;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.LumeoCommand;
import io.lumeo.service.StopSignal;
import io.lumeo.service.environment.ProcessEnvironment;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// The training run for the AOT cache of commands. It is a client of the servers in
/// [AotTrainingRun], so the cache has none of their classes but those that open a pool's files.
final class CommandTrainingRun {
  private static final List<String> COMMANDS =
      List.of(
          "volume create %s 1G",
          "snapshot create %s first",
          "volume list",
          "snapshot list --output json",
          "pool list",
          "policy list",
          "forecast");

  private CommandTrainingRun() {}

  /// Runs the training. The arguments are the directories of running pools and clusters.
  public static void main(String[] directories) {
    for (var directory : directories) {
      runCommands(Path.of(directory), "client");
    }
    var unserved = Path.of(directories[0]).resolveSibling("unserved");
    run(StopSignal.NEVER, "pool", "create", "--data-size=64M", "--dir=" + unserved);
    runCommands(unserved, "direct");
    run(StopSignal.NEVER, "policy", "add", "direct", "--hourly", "--dir=" + unserved);
    run(StopSignal.NEVER, "policy", "run", "direct", "--dir=" + unserved);
    System.exit(0);
  }

  /// Runs common commands, which create a volume of the given name.
  static void runCommands(Path directory, String volume) {
    for (var command : COMMANDS) {
      var arguments =
          Stream.concat(
              Stream.of(command.formatted(volume).split(" ")), Stream.of("--dir=" + directory));
      run(StopSignal.NEVER, arguments.toArray(String[]::new));
    }
  }

  static void run(StopSignal stop, String... arguments) {
    run(CliConsole.system(), stop, arguments);
  }

  /// Runs a command, and returns its standard output.
  static String output(String... arguments) {
    var system = CliConsole.system();
    var output = new StringWriter();
    run(
        new CliConsole(
            system.in(), new PrintWriter(output), system.err(), () -> false, system.command()),
        StopSignal.NEVER,
        arguments);
    return output.toString();
  }

  private static void run(CliConsole console, StopSignal stop, String... arguments) {
    int exitCode =
        LumeoCommand.run(
            console,
            Main.entries(ProcessEnvironment.real(), console, stop),
            LumeoCommand.expandArguments(arguments));
    if (exitCode != 0) {
      throw new IllegalStateException(String.join(" ", arguments) + " exited with " + exitCode);
    }
  }
}
