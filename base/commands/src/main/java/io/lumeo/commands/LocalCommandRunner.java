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
public final class LocalCommandRunner implements CommandRunner {
  /// The name of this machine in messages.
  public static final String HOST = "this host";

  private final boolean sudo;

  private LocalCommandRunner(boolean sudo) {
    this.sudo = sudo;
  }

  /// A runner with the privileges of this process.
  public static LocalCommandRunner direct() {
    return new LocalCommandRunner(false);
  }

  /// A runner with root privileges through `sudo -n`. The sudoers rule must allow `env` with any
  /// arguments and without a password.
  public static LocalCommandRunner withSudo() {
    return new LocalCommandRunner(true);
  }

  @Override
  public String host() {
    return HOST;
  }

  @Override
  public CommandResult run(HostCommand command) throws HostCommandException, InterruptedException {
    ArgumentEncodingValidator.check(command.arguments());
    return sudo ? runWrapped(command) : runDirectly(command);
  }

  /// Runs the batch under a single `sudo`.
  @Override
  public CommandRunner prefetch(List<HostCommand> commands)
      throws HostCommandException, InterruptedException {
    return sudo ? PrefetchingCommandRunner.runBatch(this, true, commands, this::runAsRoot) : this;
  }

  private CommandResult runDirectly(HostCommand command)
      throws HostCommandException, InterruptedException {
    var line = new ArrayList<>(command.arguments());
    line.set(0, find(command));
    return new ProcessRunner(command, host(), command.timeout(), ProcessTerminator.BY_SIGNALS)
        .run(builder(command, OomScoreReset.OF_THIS_PROCESS.wrap(line)));
  }

  /// Java would search its own PATH, which may lack the sbin directories.
  private String find(HostCommand command) throws HostCommandException {
    if (command.program().contains("/")) {
      return command.program();
    }
    return findOnPath(command)
        .orElseThrow(() ->
            new HostCommandException.NotStarted(
                "program '%s' was not found on %s; install the package that provides it"
                    .formatted(command.program(), host())));
  }

  /// Whether the program is on the `PATH` that commands use.
  public static boolean isInstalled(String program) {
    return findOnPath(HostCommand.of(program)).isPresent();
  }

  private static Optional<String> findOnPath(HostCommand command) {
    for (var directory : command.effectiveEnvironment().getOrDefault("PATH", "").split(":", -1)) {
      var program = Path.of(directory, command.program());
      if (Files.isRegularFile(program) && Files.isExecutable(program)) {
        return Optional.of(program.toString());
      }
    }
    return Optional.empty();
  }

  private static ProcessBuilder builder(HostCommand command, List<String> line) {
    var builder = new ProcessBuilder(line);
    builder.environment().clear();
    builder.environment().putAll(command.effectiveEnvironment());
    return builder;
  }

  /// A root process cannot be killed from here, so `timeout` enforces the deadline.
  private CommandResult runWrapped(HostCommand command)
      throws HostCommandException, InterruptedException {
    var wrapper = new RemoteCommandTimeoutWrapper(command, true);
    return wrapper.interpret(runAsRoot(wrapper, wrapper.arguments()), host());
  }

  private CommandResult runAsRoot(RemoteCommandTimeoutWrapper wrapper, List<String> arguments)
      throws HostCommandException, InterruptedException {
    var command = wrapper.command();
    var run =
        new ProcessRunner(command, host(), wrapper.outerTimeout(), ProcessTerminator.BY_SIGNALS);
    return wrapper.run(run, builder(command, arguments));
  }
}
