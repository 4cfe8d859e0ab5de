package io.lumeo.commands;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Runs programs on the local host. A command that times out is terminated with all its
/// descendants: first with SIGTERM, then with SIGKILL.
///
/// Thread-safe.
public final class LocalCommands implements Commands {
  private final boolean sudo;

  private LocalCommands(boolean sudo) {
    this.sudo = sudo;
  }

  /// A runner with the privileges of this process.
  public static LocalCommands direct() {
    return new LocalCommands(false);
  }

  /// A runner with root privileges through `sudo -n`. The sudoers rule must allow `env` with any
  /// arguments and without a password.
  public static LocalCommands throughSudo() {
    return new LocalCommands(true);
  }

  @Override
  public String host() {
    return "this host";
  }

  @Override
  public CommandResult run(Command command) throws CommandFailure, InterruptedException {
    ArgumentEncoding.check(command.arguments());
    return sudo ? runWrapped(command) : runDirectly(command);
  }

  /// Runs the batch under a single `sudo`.
  @Override
  public Commands ahead(List<Command> commands) throws CommandFailure, InterruptedException {
    return sudo ? PrefetchedCommands.prefetch(this, true, commands, this::runAsRoot) : this;
  }

  private CommandResult runDirectly(Command command) throws CommandFailure, InterruptedException {
    var line = new ArrayList<>(command.arguments());
    line.set(0, find(command));
    return new ProcessRun(command, host(), command.deadline(), Terminator.BY_SIGNALS)
        .run(builder(command, line));
  }

  /// Java would search its own PATH, which may lack the sbin directories.
  private String find(Command command) throws CommandFailure {
    if (command.program().contains("/")) {
      return command.program();
    }
    return onPath(command)
        .orElseThrow(() ->
            new CommandFailure.NotStarted(
                "program '%s' was not found on %s; install the package that provides it"
                    .formatted(command.program(), host())));
  }

  /// Whether the program is on the `PATH` that commands use.
  public static boolean isInstalled(String program) {
    return onPath(Command.of(program)).isPresent();
  }

  private static Optional<String> onPath(Command command) {
    for (var directory : command.wholeEnvironment().getOrDefault("PATH", "").split(":", -1)) {
      var program = Path.of(directory, command.program());
      if (Files.isRegularFile(program) && Files.isExecutable(program)) {
        return Optional.of(program.toString());
      }
    }
    return Optional.empty();
  }

  private static ProcessBuilder builder(Command command, List<String> line) {
    var builder = new ProcessBuilder(line);
    builder.environment().clear();
    builder.environment().putAll(command.wholeEnvironment());
    return builder;
  }

  /// A root process cannot be killed from here, so `timeout` enforces the deadline.
  private CommandResult runWrapped(Command command) throws CommandFailure, InterruptedException {
    var wrapper = new CommandWrapper(command, true);
    return wrapper.interpret(runAsRoot(wrapper, wrapper.arguments()), host());
  }

  private CommandResult runAsRoot(CommandWrapper wrapper, List<String> arguments)
      throws CommandFailure, InterruptedException {
    var command = wrapper.command();
    var run = new ProcessRun(command, host(), wrapper.outerDeadline(), Terminator.BY_SIGNALS);
    return wrapper.run(run, builder(command, arguments));
  }
}
