package io.lumeo.commands;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Runs programs on a remote host through the system's `ssh`, with the user's `ssh_config`, keys,
/// agent and jump hosts. Commands share one multiplexed connection.
///
/// `ssh` never prompts: an unknown host key, or a passphrase-protected key without an agent, causes
/// [HostCommandException.Unreachable] with the message from `ssh`. The remote user needs a POSIX
/// shell, and the host needs `env` and `timeout`.
///
/// An interrupt terminates the local process immediately; the remote command continues at most
/// until its timeout.
///
/// Thread-safe.
public final class SshCommandRunner implements CommandRunner, AutoCloseable {

  /// Printed when the remote command exits with 255, to distinguish that from a failure of `ssh`.
  private static final String EXIT_255_MARKER = "lumeo: the command itself ended with 255";

  /// `$0` is the marker above. The script is constant; all variable parts are arguments.
  private static final String REMOTE_SCRIPT =
      "\"$@\"; s=$?; [ $s -ne 255 ] || printf '%s' \"$0\" >&2; exit $s";

  /// Begins a line of `ssh -G`.
  private static final String CIPHERS = "ciphers ";

  private static final int SSH_FAILED = 255;
  private static final int MAX_SOCKET_PATH_LENGTH = 107;

  /// A slash, the 40-character socket name, and the temporary 17-character suffix that `ssh` adds.
  private static final int SOCKET_NAME_LENGTH = 1 + 40 + 17;

  private final String destination;
  private final Path directory;
  private final List<String> options;
  private final boolean sudo;

  private SshCommandRunner(String destination, Path directory, List<String> options, boolean sudo) {
    this.destination = destination;
    this.directory = directory;
    this.options = options;
    this.sudo = sudo;
  }

  /// Creates a runner for an `ssh` destination: `host`, `user@host`, `ssh://user@host:port`, or a
  /// `Host` from its configuration.
  ///
  /// @param runtimeDirectory the directory of the control socket; created with mode 0700 if missing
  /// @throws IllegalArgumentException if the destination is invalid, or the directory's path is too
  ///   long or contains a double quote
  public static SshCommandRunner forDestination(String destination, Path runtimeDirectory) {
    if (destination.isBlank() || destination.startsWith("-")) {
      throw new IllegalArgumentException("invalid ssh destination '" + destination + "'");
    }
    var directory = runtimeDirectory.toAbsolutePath();
    if (directory.toString().length() + SOCKET_NAME_LENGTH > MAX_SOCKET_PATH_LENGTH
        || directory.toString().contains("\"")) {
      throw new IllegalArgumentException(
          "cannot create an ssh control socket in %s; choose a shorter path without quotes"
              .formatted(directory));
    }
    return new SshCommandRunner(destination, directory, List.of(), false);
  }

  /// The current user's runtime directory, which only its owner can write.
  ///
  /// @param environment the variables of this process
  public static Path defaultRuntimeDirectory(Function<String, Optional<String>> environment) {
    var systemDirectory = Path.of("/run");
    if (Files.isWritable(systemDirectory)) {
      return systemDirectory.resolve("lumeo");
    }
    return environment
        .apply("XDG_RUNTIME_DIR")
        .map(directory -> Path.of(directory, "lumeo"))
        .orElseGet(() -> Path.of(System.getProperty("user.home"), ".cache", "lumeo"));
  }

  /// A copy with these `ssh` options, such as `-F FILE` or `-p PORT`.
  public SshCommandRunner withOptions(List<String> newOptions) {
    return new SshCommandRunner(destination, directory, List.copyOf(newOptions), sudo);
  }

  /// A copy that runs commands as root through `sudo -n`. The remote sudoers rule must allow `env`
  /// with any arguments and without a password.
  public SshCommandRunner withSudo() {
    return new SshCommandRunner(destination, directory, options, true);
  }

  @Override
  public String host() {
    return destination;
  }

  @Override
  public CommandResult run(HostCommand command) throws HostCommandException, InterruptedException {
    var wrapper = new RemoteCommandTimeoutWrapper(command, sudo);
    return wrapper.interpret(runRemotely(wrapper, remote(wrapper.arguments())), host());
  }

  /// Runs the batch in a single `ssh` session.
  @Override
  public CommandRunner prefetch(List<HostCommand> commands)
      throws HostCommandException, InterruptedException {
    return PrefetchingCommandRunner.runBatch(this, sudo, commands, this::runRemotely);
  }

  /// Starts a remote program whose standard streams are those of the result. It has a connection of
  /// its own, so that its data delays no command, and a key that is restricted to it can be used.
  public Process start(List<String> command) throws IOException {
    var settings = new ArrayList<>(List.of("ControlMaster=no", "ControlPath=none"));
    fastestCiphersFirst().ifPresent(ciphers -> settings.add("Ciphers=" + ciphers));
    var line = sshLine(settings);
    var arguments = new ArrayList<>(sudo ? List.of("sudo", "-n") : List.<String>of());
    arguments.addAll(command);
    line.add(ShellQuoter.commandLine(arguments));
    return new ProcessBuilder(line).start();
  }

  /// Returns the ciphers that the user's configuration allows, with AES-GCM first: that takes half
  /// the CPU time of `ssh`'s first choice. Empty if the configuration is invalid, which the
  /// connection then reports.
  private Optional<String> fastestCiphersFirst() throws IOException {
    var line = sshLine(List.of());
    line.add(1, "-G");
    var process = new ProcessBuilder(line).redirectError(Redirect.DISCARD).start();
    process.getOutputStream().close();
    try (var settings = process.inputReader()) {
      return settings.readAllLines().stream()
          .filter(setting -> setting.startsWith(CIPHERS))
          .map(setting ->
              Stream.of(setting.substring(CIPHERS.length()).split(",", -1))
                  .sorted(Comparator.comparing(cipher -> !cipher.contains("-gcm@")))
                  .collect(Collectors.joining(",")))
          .findFirst();
    }
  }

  private CommandResult runRemotely(RemoteCommandTimeoutWrapper wrapper, List<String> arguments)
      throws HostCommandException, InterruptedException {
    var line = sshLine();
    line.add(ShellQuoter.commandLine(arguments));
    ArgumentEncodingValidator.check(line);
    var command = wrapper.command();
    var run =
        new ProcessRunner(command, host(), wrapper.outerTimeout(), ProcessTerminator.BY_SIGNALS);
    return checkConnection(command, wrapper.run(run, new ProcessBuilder(line)));
  }

  private static List<String> remote(List<String> arguments) {
    var all = new ArrayList<>(List.of("sh", "-c", REMOTE_SCRIPT, EXIT_255_MARKER));
    all.addAll(arguments);
    return all;
  }

  /// The `ssh` command line for the shared connection, without the remote command.
  private List<String> sshLine() {
    createDirectory();
    return sshLine(
        List.of(
            "ControlMaster=auto",
            "ControlPersist=120",
            "ControlPath=\"" + directory.toString().replace("%", "%%") + "/%C\""));
  }

  /// These options override the user's configuration, so only essential ones are set.
  private List<String> sshLine(List<String> sharing) {
    var line = new ArrayList<>(List.of("ssh", "-T", "-x"));
    line.addAll(options);
    option(line, "BatchMode=yes");
    option(line, "ConnectTimeout=10");
    option(line, "ServerAliveInterval=5");
    option(line, "ServerAliveCountMax=3");
    option(line, "ClearAllForwardings=yes");
    option(line, "RemoteCommand=none");
    sharing.forEach(setting -> option(line, setting));
    line.add("--");
    line.add(destination);
    return line;
  }

  private static void option(List<String> line, String option) {
    line.add("-o");
    line.add(option);
  }

  private void createDirectory() {
    try {
      Files.createDirectories(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create " + directory + " for ssh control sockets", e);
    }
  }

  private CommandResult checkConnection(HostCommand command, CommandResult result)
      throws HostCommandException {
    if (result.exitCode() != SSH_FAILED) {
      return result;
    }
    if (result.truncated()) {
      return result; // Only the command, not ssh, can have printed this much.
    }
    if (!result.stderr().endsWith(EXIT_255_MARKER)) {
      throw new HostCommandException.Unreachable(
          "%s cannot be reached, or the connection was lost: %s; the command was '%s'"
              .formatted(destination, result.errorLine(), command.toShortString()));
    }
    var stderr = result.stderr();
    return new CommandResult(
        result.exitCode(),
        result.stdout(),
        stderr.substring(0, stderr.length() - EXIT_255_MARKER.length()),
        result.duration(),
        result.truncated());
  }

  /// Closes the shared connection, if any. A later command opens a new one.
  @Override
  public void close() {
    var line = sshLine();
    line.add(line.indexOf("--"), "-O");
    line.add(line.indexOf("--"), "exit");
    var exitCommand =
        HostCommand.of(line).withTimeout(Duration.ofSeconds(10)).withOutputLimit(4096);
    try {
      // Fails harmlessly if there is no connection.
      new ProcessRunner(exitCommand, host(), exitCommand.timeout(), ProcessTerminator.BY_SIGNALS)
          .run(new ProcessBuilder(line));
    } catch (HostCommandException stillOpen) {
      // The connection closes automatically after two idle minutes.
      return;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
