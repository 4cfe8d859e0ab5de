package io.lumeo.commands;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Runs programs on another host, through the user's own `ssh`: with their `ssh_config`, keys,
/// agent and jump hosts, as if they had typed it. One connection serves all commands for a while.
///
/// `ssh` never asks anything here: a host whose key is not known yet, or a key with a pass phrase
/// and no agent, is [CommandFailure.Unreachable] with what `ssh` says. The remote user's shell must
/// be a POSIX one, and the host must have `env` and `timeout`.
///
/// An interrupt ends the local side at once; the remote command runs on, at most until its
/// deadline.
///
/// Safe for use by several threads.
public final class SshCommands implements Commands, AutoCloseable {

  /// The remote side marks a command's own status 255, so that it is not taken for `ssh`'s.
  private static final String OWN_STATUS_255 = "lumeo: the command itself ended with 255";

  /// `$0` is the mark above. It is a shell's script because no program does this; what varies comes
  /// in as arguments.
  private static final String REMOTE_SCRIPT =
      "\"$@\"; s=$?; [ $s -ne 255 ] || printf '%s' \"$0\" >&2; exit $s";

  private static final int SSH_FAILED = 255;
  private static final int LONGEST_SOCKET_PATH = 107;

  /// `ssh` adds a dot and sixteen letters while it makes the socket of 40 letters and a slash.
  private static final int SOCKET_NAME_LENGTH = 1 + 40 + 17;

  private final String destination;
  private final Path directory;
  private final List<String> options;
  private final boolean sudo;

  private SshCommands(String destination, Path directory, List<String> options, boolean sudo) {
    this.destination = destination;
    this.directory = directory;
    this.options = options;
    this.sudo = sudo;
  }

  /// For the host that `ssh` knows by this name: `host`, `user@host`, `ssh://user@host:port`, or a
  /// `Host` of its configuration.
  ///
  /// @param runtimeDirectory where the connection's socket is to lie; made, for its owner only,
  ///   when it is not there
  /// @throws IllegalArgumentException if the name is not one, or the directory's is too long
  public static SshCommands to(String destination, Path runtimeDirectory) {
    if (destination.isBlank() || destination.startsWith("-")) {
      throw new IllegalArgumentException("not a destination for ssh: '" + destination + "'");
    }
    var directory = runtimeDirectory.toAbsolutePath();
    if (directory.toString().length() + SOCKET_NAME_LENGTH > LONGEST_SOCKET_PATH
        || directory.toString().contains("\"")) {
      throw new IllegalArgumentException(
          "ssh can have no socket in %s; choose a directory with a shorter name of plain letters"
              .formatted(directory));
    }
    return new SshCommands(destination, directory, List.of(), false);
  }

  /// The runtime directory of this user, which only its owner can put anything in.
  ///
  /// @param environment the variables of this process
  public static Path usualDirectory(Function<String, Optional<String>> environment) {
    var ofSystem = Path.of("/run");
    if (Files.isWritable(ofSystem)) {
      return ofSystem.resolve("lumeo");
    }
    return environment
        .apply("XDG_RUNTIME_DIR")
        .map(directory -> Path.of(directory, "lumeo"))
        .orElseGet(() -> Path.of(System.getProperty("user.home"), ".cache", "lumeo"));
  }

  /// The same, with more options for `ssh`, such as `-F` and a file or `-p` and a port.
  public SshCommands withOptions(List<String> newOptions) {
    return new SshCommands(destination, directory, List.copyOf(newOptions), sudo);
  }

  /// The same, with root's rights through `sudo -n`: the rule there must allow `env`, with any
  /// arguments and without a password.
  public SshCommands throughSudo() {
    return new SshCommands(destination, directory, options, true);
  }

  @Override
  public String host() {
    return destination;
  }

  @Override
  public CommandResult run(Command command) throws CommandFailure, InterruptedException {
    var wrapper = new CommandWrapper(command, sudo);
    return wrapper.interpret(reach(wrapper, remote(wrapper.arguments())), host());
  }

  /// One process here, one session there.
  @Override
  public Commands ahead(List<Command> commands) throws CommandFailure, InterruptedException {
    return PrefetchedCommands.prefetch(this, sudo, commands, this::reach);
  }

  private CommandResult reach(CommandWrapper wrapper, List<String> arguments)
      throws CommandFailure, InterruptedException {
    var line = sshLine();
    line.add(ShellQuoting.line(arguments));
    ArgumentEncoding.check(line);
    var command = wrapper.command();
    var run = new ProcessRun(command, host(), wrapper.outerDeadline(), Terminator.BY_SIGNALS);
    return reached(command, wrapper.run(run, new ProcessBuilder(line)));
  }

  private static List<String> remote(List<String> arguments) {
    var all = new ArrayList<>(List.of("sh", "-c", REMOTE_SCRIPT, OWN_STATUS_255));
    all.addAll(arguments);
    return all;
  }

  /// `ssh` with all but the remote command. What is set here wins over the user's configuration, so
  /// it is only what this class depends on.
  private List<String> sshLine() {
    makeDirectory();
    var line = new ArrayList<>(List.of("ssh", "-T", "-x"));
    line.addAll(options);
    option(line, "BatchMode=yes");
    option(line, "ConnectTimeout=10");
    option(line, "ServerAliveInterval=5");
    option(line, "ServerAliveCountMax=3");
    option(line, "ClearAllForwardings=yes");
    option(line, "RemoteCommand=none");
    option(line, "ControlMaster=auto");
    option(line, "ControlPersist=120");
    option(line, "ControlPath=\"" + directory.toString().replace("%", "%%") + "/%C\"");
    line.add("--");
    line.add(destination);
    return line;
  }

  private static void option(List<String> line, String option) {
    line.add("-o");
    line.add(option);
  }

  private void makeDirectory() {
    try {
      Files.createDirectories(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot make " + directory + " for ssh's connections", e);
    }
  }

  private CommandResult reached(Command command, CommandResult result) throws CommandFailure {
    if (result.exit() != SSH_FAILED) {
      return result;
    }
    if (result.truncated()) {
      return result; // So much is said by no ssh: it is the command's own.
    }
    if (!result.stderr().endsWith(OWN_STATUS_255)) {
      throw new CommandFailure.Unreachable(
          "%s cannot be reached, or the connection was lost: %s; it was asked for '%s'"
              .formatted(destination, result.complaint(), command.inShort()));
    }
    var said = result.stderr();
    return new CommandResult(
        result.exit(),
        result.stdout(),
        said.substring(0, said.length() - OWN_STATUS_255.length()),
        result.duration(),
        result.truncated());
  }

  /// Ends the connection, if there is one. Commands still work afterwards and make a new one.
  @Override
  public void close() {
    var line = sshLine();
    line.add(line.indexOf("--"), "-O");
    line.add(line.indexOf("--"), "exit");
    var goodbye = Command.of(line).within(Duration.ofSeconds(10)).keeping(4096);
    try {
      // Without a connection it fails, which is as good.
      new ProcessRun(goodbye, host(), goodbye.deadline(), Terminator.BY_SIGNALS)
          .run(new ProcessBuilder(line));
    } catch (CommandFailure notEnded) {
      // It ends by itself when nobody has used it for two minutes.
      return;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
