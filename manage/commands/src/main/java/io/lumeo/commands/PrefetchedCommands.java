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
  /// With 126 and 127 a shell says that it could not start a program.
  private static final Set<Integer> NOT_STARTED = Set.of(126, 127);

  private final Commands host;
  private final Map<Command, CommandResult> answers;

  private PrefetchedCommands(Commands host, Map<Command, CommandResult> answers) {
    this.host = host;
    this.answers = new ConcurrentHashMap<>(answers);
  }

  /// Runs a wrapped command on the host.
  @FunctionalInterface
  interface Way {
    /// Runs it to its end.
    ///
    /// @param inShort supplies the text for messages and the deadline
    /// @param arguments the wrapped command line
    CommandResult run(Enclosure inShort, List<String> arguments)
        throws CommandFailure, InterruptedException;
  }

  /// Runs the commands under one `env`, one `timeout` and at most one `sudo`, with the longest of
  /// their deadlines. Those unanswered by then run alone on demand, so one that hangs blocks no
  /// other.
  static Commands ask(Commands host, boolean sudo, List<Command> questions, Way way)
      throws CommandFailure, InterruptedException {
    var plain = questions.stream().filter(PrefetchedCommands::isPlain).toList();
    if (plain.size() < 2) {
      return host;
    }
    var deadline = plain.stream().map(Command::deadline).max(Duration::compareTo).orElseThrow();
    var programs = plain.stream().map(Command::program).distinct().toList();
    // Random, so that no program's output can forge it.
    var mark = UUID.randomUUID().toString();
    var script = ShellQuoting.script(plain.stream().map(Command::arguments).toList(), mark);
    var answer =
        way.run(
            new Enclosure(Command.of(programs).within(deadline), sudo),
            new Enclosure(Command.of("sh", "-c", script).within(deadline), sudo).arguments());
    return new PrefetchedCommands(host, answers(plain, answer, mark));
  }

  /// Whether it can be batched.
  private static boolean isPlain(Command question) {
    return question.environment().isEmpty()
        && question.input() == null
        && !question.binary()
        && question.streams().equals(Command.Streams.NONE);
  }

  private static Map<Command, CommandResult> answers(
      List<Command> questions, CommandResult answer, String mark) {
    var answers = new HashMap<Command, CommandResult>();
    var stdout = new Parts(answer.stdout(), mark);
    var stderr = new Parts(answer.stderr(), mark);
    for (var question : questions) {
      if (!stdout.next() || !stderr.next()) {
        break; // It was cut or ended here: the others are asked when somebody wants to know.
      }
      if (!NOT_STARTED.contains(stdout.exit)) {
        answers.put(
            question,
            new CommandResult(stdout.exit, stdout.text, stderr.text, answer.duration(), false));
      }
    }
    return answers;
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
    var answer = answers.remove(command);
    return answer == null ? host.run(command) : answer;
  }
}
