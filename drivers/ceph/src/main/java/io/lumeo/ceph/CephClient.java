package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.AlreadyExists;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.Denied;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.block.StorageException.TimedOut;
import io.lumeo.block.StorageException.Unavailable;
import io.lumeo.ceph.report.CephJsonValue;
import io.lumeo.ceph.report.RbdNamespace;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.common.text.HumanFormat;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Runs Ceph's command-line tools on one host and maps their errors to storage exceptions.
/// Thread-safe.
record CephClient(CommandRunner commands, CephSettings settings) {
  /// The timeout for commands that process an entire image.
  static final Duration LONG_TIMEOUT = Duration.ofHours(24);

  /// Without a limit, a client looks for its monitors for five minutes.
  private static final int CONNECT_SECONDS = 15;

  /// Ceph quotes the line of a keyring that it cannot read.
  private static final Pattern KEY = Pattern.compile("AQ[A-Za-z0-9+/]{20,}={0,2}");

  /// Ceph logs from a thread of its own, and may exit before it has written the first of these.
  private static final Pattern NO_KEYRING =
      Pattern.compile("monclient: keyring not found|RADOS I/O error \\(error connecting");

  /// Only for a single file: of a search path, Ceph reports the error of the last entry.
  private static final Pattern MISSING_KEYRING =
      Pattern.compile("unable to find a keyring on ([^\\s,]+): \\(2\\)");

  /// The statuses of a program that SIGINT or SIGTERM has ended.
  private static final Set<Integer> INTERRUPTED = Set.of(130, 143);

  /// `(2) No such file or directory` of `rbd` and `rados`, `[errno 13]` of `ceph`.
  private static final Pattern ERRNO = Pattern.compile(": \\((\\d{1,3})\\) |\\[errno (\\d{1,3})]");

  List<String> rbd(String... arguments) {
    return commandLine("rbd", "--client-mount-timeout=" + CONNECT_SECONDS, arguments);
  }

  List<String> ceph(String... arguments) {
    return commandLine("ceph", "--connect-timeout=" + CONNECT_SECONDS, arguments);
  }

  List<String> rados(RbdNamespace namespace, String... arguments) {
    return rados(namespace.pool().name(), namespace.name(), arguments);
  }

  List<String> rados(String pool, String namespace, String... arguments) {
    var all = new ArrayList<>(List.of("--pool", pool));
    if (!namespace.isEmpty()) {
      all.addAll(List.of("--namespace", namespace));
    }
    all.addAll(List.of(arguments));
    return commandLine(
        "rados", "--client-mount-timeout=" + CONNECT_SECONDS, all.toArray(String[]::new));
  }

  private List<String> commandLine(String program, String timeoutOption, String... arguments) {
    var line = new ArrayList<>(List.of(program, timeoutOption));
    settings
        .connectionOptions()
        .forEach((option, value) -> line.addAll(List.of("--" + option, value)));
    line.addAll(List.of(arguments));
    return List.copyOf(line);
  }

  /// Formats a command for the user to run.
  String displayCommand(String program, String... arguments) {
    return displayCommand(settings.connectionOptions(), program, arguments);
  }

  /// Formats a command that needs more privileges than Lumeo's Ceph user has.
  String displayAdminCommand(String program, String... arguments) {
    var cluster = settings.connectionOptions();
    cluster.keySet().retainAll(List.of("conf"));
    return displayCommand(cluster, program, arguments);
  }

  private String displayCommand(Map<String, String> identity, String program, String... arguments) {
    var line = new ArrayList<String>();
    if (!settings.client().isEmpty()) {
      line.addAll(List.of("ssh", settings.client()));
    }
    if (settings.sudo()) {
      line.add("sudo");
    }
    line.add(program);
    identity.forEach((option, value) -> line.addAll(List.of("--" + option, value)));
    line.addAll(List.of(arguments));
    return HostCommand.of(line).toString();
  }

  /// Builds a command with JSON output.
  static HostCommand jsonCommand(List<String> line) {
    return HostCommand.of(Stream.concat(line.stream(), Stream.of("--format", "json")).toList());
  }

  CephJsonValue queryJson(List<String> line) throws StorageException {
    return queryJson(jsonCommand(line));
  }

  CephJsonValue queryJson(HostCommand query) throws StorageException {
    return CephJsonValue.parse(query.program(), expectSuccess(query));
  }

  /// Returns a client with these commands prefetched; see [CommandRunner#prefetch].
  CephClient prefetch(List<HostCommand> batch) throws StorageException {
    return call(() -> new CephClient(commands.prefetch(batch), settings));
  }

  /// Runs a command and returns its result regardless of the exit status.
  CommandResult run(HostCommand command) throws StorageException {
    return call(() -> commands.run(command));
  }

  /// Runs a command and returns its output. A non-zero status or truncated output is an error.
  String expectSuccess(HostCommand command) throws StorageException {
    return output(command, run(command));
  }

  /// Like [#expectSuccess], for a command that has already run.
  String output(HostCommand command, CommandResult result) throws StorageException {
    if (!result.succeeded()) {
      throw toFailure(command, result);
    }
    if (result.truncated()) {
      throw new CommandFailed(
          "command %s on %s wrote more than %d bytes of output"
              .formatted(command.program(), commands.host(), command.outputLimitBytes()));
    }
    return result.stdout();
  }

  StorageException toFailure(HostCommand command, CommandResult result) {
    if (INTERRUPTED.contains(result.exitCode())) {
      return new CommandFailed(
          "%s on %s was interrupted by a signal; Ceph reported no error"
              .formatted(command.toShortString(), commands.host()));
    }
    var message =
        "%s on %s exited with status %d: %s"
            .formatted(
                command.toShortString(),
                commands.host(),
                result.exitCode(),
                KEY.matcher(result.errorLine()).replaceAll("…"));
    var missing = MISSING_KEYRING.matcher(result.stderr());
    var denied =
        new Denied(
            missing.find()
                ? ("the keyring %s is missing on %s; install it, or set the 'keyring'"
                        + " option to the correct file")
                    .formatted(
                        HumanFormat.sanitize(KEY.matcher(missing.group(1)).replaceAll("…")),
                        commands.host())
                : "%s; check the user, its keyring and its capabilities".formatted(message));
    boolean hasNoKey = NO_KEYRING.matcher(result.stderr()).find();
    return switch (errno(result)) {
      case 1, 13 -> denied;
      case 2 -> result.stderr().contains("keyring") ? denied : new NotFound(message);
      case 5 -> hasNoKey ? denied : new CommandFailed(message);
      case 16 -> new Busy(message);
      case 17 -> new AlreadyExists(message);
      case 28, 122 -> new OutOfSpace(message);
      case 110 ->
          new Unavailable(
              "%s; check that a majority of the monitors are up and reachable from that host"
                  .formatted(message));
      default -> new CommandFailed(message);
    };
  }

  private static int errno(CommandResult result) {
    if (result.stderr().lines().anyMatch(line -> line.strip().equals("timed out"))) {
      return 110;
    }
    return ERRNO
        .matcher(result.stderr())
        .results()
        .reduce((_, last) -> last)
        .map(found -> Integer.parseInt(Objects.requireNonNullElse(found.group(1), found.group(2))))
        .orElse(0);
  }

  private interface Call<T> {
    T execute() throws HostCommandException, InterruptedException;
  }

  private <T> T call(Call<T> call) throws StorageException {
    try {
      return call.execute();
    } catch (HostCommandException e) {
      var message = String.valueOf(e.getMessage());
      throw switch (e) {
        case HostCommandException.NotStarted _ -> new CommandFailed(message, e);
        case HostCommandException.TimedOut _, HostCommandException.Stuck _ -> new TimedOut(message);
        case HostCommandException.Unreachable _ -> new Unavailable(message, e);
      };
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new Cancelled("a command on %s was interrupted".formatted(commands.host()));
    }
  }
}
