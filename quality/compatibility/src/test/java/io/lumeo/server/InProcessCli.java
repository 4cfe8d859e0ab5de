package io.lumeo.server;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.LumeoCommand;
import io.lumeo.service.StopSignal;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.testing.ExternalTool;
import java.io.BufferedReader;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Runs the full `lumeo` CLI in the test's process, for tests that issue many commands. It is in
/// the server package, the only one that sees all commands.
public final class InProcessCli {
  private InProcessCli() {}

  /// Runs a command that exits on its own. Arguments are converted to strings.
  public static ExternalTool.Result run(Object... arguments) {
    return runWith(Map.of(), arguments);
  }

  /// Runs a command with additional environment variables.
  public static ExternalTool.Result runWith(Map<String, String> variables, Object... arguments) {
    var real = ProcessEnvironment.real();
    var environment =
        new ProcessEnvironment(
            name ->
                Optional.ofNullable(variables.get(name)).or(() -> real.environment().apply(name)),
            real.defaultConfiguration(),
            real.defaultState(),
            real.connections(),
            real.time(),
            real.random());
    var argv =
        LumeoCommand.expandArguments(
            Stream.of(arguments).map(Object::toString).toArray(String[]::new));
    var out = new StringWriter();
    var err = new StringWriter();
    var console =
        new CliConsole(
            new BufferedReader(Reader.nullReader()),
            new PrintWriter(out),
            new PrintWriter(err),
            () -> false,
            "lumeo");
    var entries = Main.entries(environment, console, StopSignal.NEVER);
    int exit = LumeoCommand.commandLine(console, entries, argv).execute(argv);
    console.out().flush();
    console.err().flush();
    return new ExternalTool.Result(List.of(argv), exit, out.toString(), err.toString());
  }
}
