package io.lumeo.server;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.LumeoCommand;
import io.lumeo.service.StopSignal;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.testing.RecordCopy;
import java.io.BufferedReader;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;

/// The command line in the test's own process, wired as `lumeo` is.
final class LumeoInProcess {
  /// The password of backup repositories.
  static final String PASSWORD = "secret";

  private LumeoInProcess() {}

  /// Runs a command in which `DIR` stands for `directory`. A server stops as soon as it serves.
  static LumeoProcess.Outcome run(String command, Path directory) {
    var real = ProcessEnvironment.real();
    Function<String, Optional<String>> variables =
        name ->
            name.equals("RESTIC_PASSWORD") ? Optional.of(PASSWORD) : real.environment().apply(name);
    return run(
        command,
        directory,
        RecordCopy.of(real).set(ProcessEnvironment::environment).to(variables).build());
  }

  /// Runs a command in the given environment.
  static LumeoProcess.Outcome run(String command, Path directory, ProcessEnvironment around) {
    var arguments = command.replace("DIR", directory.toString()).split(" ", -1);
    var text = new StringWriter();
    var out = new PrintWriter(text);
    var console =
        new CliConsole(new BufferedReader(Reader.nullReader()), out, out, () -> false, "lumeo");
    int exitCode =
        LumeoCommand.commandLine(console, Main.entries(around, console, new AtOnce()), arguments)
            .execute(arguments);
    return new LumeoProcess.Outcome(exitCode, text.toString());
  }

  /// Stops a server as soon as it is ready.
  private record AtOnce() implements StopSignal {
    @Override
    public void arm() {}

    @Override
    public boolean isRequested() {
      return false;
    }

    @Override
    public void await() {}
  }
}
