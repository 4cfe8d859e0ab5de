package io.lumeo.testing;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/// Command output from a real host, as text: recorded in the rig, and replayed in tests that have
/// none.
///
/// ```text
/// $ lvm version
/// = 0
/// |   LVM version:     2.03.16(2) (2022-05-18)
/// ! what it said on its errors
/// ```
public final class CommandTranscript {
  /// The directory of the LVM host recordings.
  private static final Path LVM_HOSTS = Path.of("drivers/lvm/src/test/resources/io/lumeo/lvm");

  private final Map<String, CommandResult> answers = new LinkedHashMap<>();

  /// Creates an empty transcript.
  public CommandTranscript() {}

  /// Loads the example host's recording for one LVM version, such as `debian12.transcript`.
  public static CommandTranscript ofLvmHost(String recording) {
    var file = fileOfLvmHost(recording);
    try {
      return read(file);
    } catch (IOException e) {
      throw new UncheckedIOException("record it with -Drewrite in LvmInventoryIT", e);
    }
  }

  /// Returns the path of a recording.
  public static Path fileOfLvmHost(String recording) {
    return RepositoryPaths.path(LVM_HOSTS).resolve(recording);
  }

  /// Reads a file written by [#write].
  public static CommandTranscript read(Path file) throws IOException {
    return parse(Files.readString(file));
  }

  private static CommandTranscript parse(String text) {
    var transcript = new CommandTranscript();
    for (var entry : text.split("(?m)^(?=\\$ )", -1)) {
      if (!entry.isBlank()) {
        var lines = entry.lines().toList();
        transcript.answers.put(
            lines.get(0).substring(2),
            new CommandResult(
                Integer.parseInt(lines.get(1).substring(2)),
                lines(lines, "| "),
                lines(lines, "! "),
                Duration.ZERO,
                false));
      }
    }
    return transcript;
  }

  private static String lines(Iterable<String> lines, String mark) {
    var text = new StringBuilder();
    for (var line : lines) {
      if (line.startsWith(mark)) {
        text.append(line, mark.length(), line.length()).append('\n');
      }
    }
    return text.toString();
  }

  /// Returns a runner that replays the recorded results and rejects other commands.
  public CommandRunner replay() {
    return new CommandRunner() {
      @Override
      public String host() {
        return "recorded";
      }

      @Override
      public CommandResult run(HostCommand command) {
        return answer(command).orElseThrow(() -> new AssertionError("not recorded: " + command));
      }
    };
  }

  /// Returns the recorded result of a command, if any.
  public Optional<CommandResult> answer(HostCommand command) {
    return Optional.ofNullable(answers.get(command.toString()));
  }

  /// Returns a runner that records the results of `host` in this transcript.
  public CommandRunner recording(CommandRunner host) {
    return new CommandRunner() {
      @Override
      public String host() {
        return host.host();
      }

      @Override
      public CommandResult run(HostCommand command)
          throws HostCommandException, InterruptedException {
        var answer = host.run(command);
        answers.put(command.toString(), answer);
        return answer;
      }
    };
  }

  /// Returns a copy with one result modified, for output that cannot be produced on a real host.
  public CommandTranscript with(String commandStart, UnaryOperator<CommandResult> change) {
    var changed = new CommandTranscript();
    changed.answers.putAll(answers);
    if (changed.answers.keySet().stream().noneMatch(command -> command.startsWith(commandStart))) {
      throw new AssertionError("not recorded: " + commandStart);
    }
    changed.answers.replaceAll(
        (command, old) -> command.startsWith(commandStart) ? change.apply(old) : old);
    return changed;
  }

  /// Returns the output of the command with the given prefix.
  public String output(String commandStart) {
    return answers.entrySet().stream()
        .filter(entry -> entry.getKey().startsWith(commandStart))
        .findFirst()
        .orElseThrow(() -> new AssertionError("not recorded: " + commandStart))
        .getValue()
        .stdout();
  }

  /// Writes the transcript to a file.
  public void write(Path file) throws IOException {
    var text =
        answers.entrySet().stream()
            .map(entry ->
                "$ %s\n= %d\n%s%s"
                    .formatted(
                        entry.getKey(),
                        entry.getValue().exitCode(),
                        marked("| ", entry.getValue().stdout()),
                        marked("! ", entry.getValue().stderr())))
            .collect(Collectors.joining());
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }

  private static String marked(String mark, String text) {
    return text.lines().map(line -> mark + line + "\n").collect(Collectors.joining());
  }
}
