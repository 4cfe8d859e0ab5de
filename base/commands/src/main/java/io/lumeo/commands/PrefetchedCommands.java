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
final class PrefetchedCommands implements Commands {
  /// The exit statuses of a shell that could not start a program.
  private static final Set<Integer> NOT_STARTED = Set.of(126, 127);

  private final Commands host;
  private final Map<Command, CommandResult> results;

  private PrefetchedCommands(Commands host, Map<Command, CommandResult> results) {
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
    CommandResult run(CommandWrapper summary, List<String> arguments)
        throws CommandFailure, InterruptedException;
  }

  /// Runs the commands under one `env`, one `timeout` and at most one `sudo`, with the longest of
  /// their timeouts. Commands that have not finished by then run individually on demand, so one
  /// that hangs does not block the others.
  static Commands prefetch(Commands host, boolean sudo, List<Command> commands, Transport transport)
      throws CommandFailure, InterruptedException {
    var plain = commands.stream().filter(PrefetchedCommands::isBatchable).toList();
    if (plain.size() < 2) {
      return host;
    }
    var deadline = plain.stream().map(Command::deadline).max(Duration::compareTo).orElseThrow();
    var programs = plain.stream().map(Command::program).distinct().toList();
    // Random, so that no program's output can forge it.
    var mark = UUID.randomUUID().toString();
    var script = ShellQuoting.script(plain.stream().map(Command::arguments).toList(), mark);
    var result =
        transport.run(
            new CommandWrapper(Command.of(programs).within(deadline), sudo),
            new CommandWrapper(Command.of("sh", "-c", script).within(deadline), sudo).arguments());
    return new PrefetchedCommands(host, results(plain, result, mark));
  }

  private static boolean isBatchable(Command command) {
    return command.environment().isEmpty()
        && command.input() == null
        && !command.binary()
        && command.streams().equals(Command.Streams.NONE);
  }

  private static Map<Command, CommandResult> results(
      List<Command> commands, CommandResult result, String mark) {
    var results = new HashMap<Command, CommandResult>();
    var stdout = new Parts(result.stdout(), mark);
    var stderr = new Parts(result.stderr(), mark);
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
  private static final class Parts {
    private final String all;
    private final String mark;
    private int at;
    private String text = "";
    private int exit;

    Parts(String all, String mark) {
      this.all = all;
      this.mark = "\n" + mark + " ";
    }

    boolean next() {
      int end = all.indexOf(mark, at);
      int lineEnd = end < 0 ? -1 : all.indexOf('\n', end + mark.length());
      if (lineEnd < 0) {
        return false;
      }
      text = all.substring(at, end);
      exit = Integer.parseInt(all.substring(end + mark.length(), lineEnd));
      at = lineEnd + 1;
      return true;
    }
  }

  @Override
  public String host() {
    return host.host();
  }

  @Override
  public CommandResult run(Command command) throws CommandFailure, InterruptedException {
    var result = results.remove(command);
    return result == null ? host.run(command) : result;
  }
}
