package io.lumeo.commands;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/// Serves the results of commands that were run as one batch. Each result is served once; a
/// repeated command runs afresh.
final class PrefetchingCommandRunner implements CommandRunner {
  /// The exit statuses of a shell that could not start a program.
  private static final Set<Integer> NOT_STARTED = Set.of(126, 127);

  private final CommandRunner host;
  private final Map<HostCommand, CommandResult> results;

  private PrefetchingCommandRunner(CommandRunner host, Map<HostCommand, CommandResult> results) {
    this.host = host;
    this.results = new ConcurrentHashMap<>(results);
  }

  /// Runs a wrapped command on the host.
  @FunctionalInterface
  interface Transport {
    /// Runs the command to completion.
    ///
    /// @param summary supplies the text for messages and the timeout
    /// @param arguments the wrapped command line
    CommandResult run(RemoteCommandTimeoutWrapper summary, List<String> arguments)
        throws HostCommandException, InterruptedException;
  }

  /// Runs the commands under one `env`, one `timeout` and at most one `sudo`, with the longest of
  /// their timeouts. Commands that have not finished by then run individually on demand, so one
  /// that hangs does not block the others.
  static CommandRunner runBatch(
      CommandRunner host, boolean sudo, List<HostCommand> commands, Transport transport)
      throws HostCommandException, InterruptedException {
    var batchable = commands.stream().filter(PrefetchingCommandRunner::isBatchable).toList();
    if (batchable.size() < 2) {
      return host;
    }
    var deadline =
        batchable.stream().map(HostCommand::timeout).max(Duration::compareTo).orElseThrow();
    var programs = batchable.stream().map(HostCommand::program).distinct().toList();
    // Random, so that no program's output can forge it.
    var marker = UUID.randomUUID().toString();
    var script =
        ShellQuoter.script(batchable.stream().map(HostCommand::arguments).toList(), marker);
    var result =
        transport.run(
            new RemoteCommandTimeoutWrapper(HostCommand.of(programs).withTimeout(deadline), sudo),
            new RemoteCommandTimeoutWrapper(
                    HostCommand.of("sh", "-c", script).withTimeout(deadline), sudo)
                .arguments());
    return new PrefetchingCommandRunner(host, results(batchable, result, marker));
  }

  private static boolean isBatchable(HostCommand command) {
    return command.environment().isEmpty()
        && command.input() == null
        && !command.binary()
        && command.streams().equals(HostCommand.Streams.NONE);
  }

  private static Map<HostCommand, CommandResult> results(
      List<HostCommand> commands, CommandResult result, String marker) {
    var results = new HashMap<HostCommand, CommandResult>();
    var stdout = new OutputSplitter(result.stdout(), marker);
    var stderr = new OutputSplitter(result.stderr(), marker);
    for (var command : commands) {
      if (!stdout.next() || !stderr.next()) {
        break; // The batch was truncated or killed; the rest run on demand.
      }
      if (!NOT_STARTED.contains(stdout.exit)) {
        results.put(
            command,
            new CommandResult(stdout.exit, stdout.text, stderr.text, result.duration(), false));
      }
    }
    return results;
  }

  /// Splits a batch's output: each part ends with a line of the marker and the exit status.
  private static final class OutputSplitter {
    private final String all;
    private final String marker;
    private int at;
    private String text = "";
    private int exit;

    OutputSplitter(String all, String marker) {
      this.all = all;
      this.marker = "\n" + marker + " ";
    }

    boolean next() {
      int end = all.indexOf(marker, at);
      int lineEnd = end < 0 ? -1 : all.indexOf('\n', end + marker.length());
      if (lineEnd < 0) {
        return false;
      }
      text = all.substring(at, end);
      exit = Integer.parseInt(all.substring(end + marker.length(), lineEnd));
      at = lineEnd + 1;
      return true;
    }
  }

  @Override
  public String host() {
    return host.host();
  }

  @Override
  public CommandResult run(HostCommand command) throws HostCommandException, InterruptedException {
    var result = results.remove(command);
    return result == null ? host.run(command) : result;
  }
}
