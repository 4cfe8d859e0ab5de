package io.lumeo.lvm;

import io.lumeo.commands.Command;
import io.lumeo.storage.StorageFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Reads the exact size of file systems, to detect a volume that was extended without its file
/// system. `statfs` is no use: ext4 leaves out its tables and XFS its log.
final class FileSystemSpan {
  private static final Duration DEADLINE = Duration.ofSeconds(20);
  private static final Duration BATCH_DEADLINE = Duration.ofMinutes(1);

  /// Devices per command, as the argument vector is limited.
  private static final int BATCH = 100;

  /// From this many on, superblocks are read directly: 200 processes take as long as the rest of an
  /// inventory.
  private static final int MANY = 16;

  private static final Pattern EXT_BLOCKS = Pattern.compile("(?m)^Block count:\\s+(\\d+)$");
  private static final Pattern EXT_BLOCK_BYTES = Pattern.compile("(?m)^Block size:\\s+(\\d+)$");
  private static final Pattern XFS_DATA =
      Pattern.compile("(?m)^data\\s+=\\s*bsize=(\\d+)\\s+blocks=(\\d+)");

  private FileSystemSpan() {}

  /// Whether this class knows the type.
  static boolean knows(String type) {
    return isExt(type) || type.equals("xfs");
  }

  private static boolean isExt(String type) {
    return type.matches("ext[234]");
  }

  /// A file system to measure.
  ///
  /// @param place the device, or the mount point of a mounted XFS, whose superblock on the device
  ///   may be old
  record Question(String type, String place, boolean isMountPoint) {
    private Command command() {
      return Command.of(Stream.concat(tool().stream(), Stream.of(place)).toList()).within(DEADLINE);
    }

    /// `xfs_info` cannot find a mount point with a tab or line feed in its name, as its table
    /// escapes them; `xfs_spaceman`, which it runs, can.
    private List<String> tool() {
      if (isExt(type)) {
        return List.of("dumpe2fs", "-h");
      }
      return isMountPoint ? List.of("xfs_spaceman", "-c", "info") : List.of("xfs_info");
    }

    private OptionalLong answer(String output) {
      return isExt(type) ? ext(output) : xfs(output);
    }
  }

  /// The sizes that can be read. Queries are batched, since each command costs three processes and
  /// possibly a round trip; unanswered ones are retried alone. For very many, superblocks are read.
  static Map<Question, Long> ask(HostCommands host, List<Question> questions)
      throws StorageFailure {
    var answers = new HashMap<>(fromSuperblocks(host, questions));
    var byTool =
        questions.stream()
            .distinct()
            .filter(question -> !answers.containsKey(question))
            .collect(
                Collectors.groupingBy(Question::tool, LinkedHashMap::new, Collectors.toList()));
    for (var alike : byTool.values()) {
      for (int first = 0; first < alike.size(); first += BATCH) {
        var some = alike.subList(first, Math.min(alike.size(), first + BATCH));
        answers.putAll(some.size() > 1 ? together(host, some) : Map.of());
        for (var question : some) {
          if (!answers.containsKey(question)) {
            alone(host, question).ifPresent(span -> answers.put(question, span));
          }
        }
      }
    }
    return answers;
  }

  private static Map<Question, Long> fromSuperblocks(HostCommands host, List<Question> questions)
      throws StorageFailure {
    var onDevices = questions.stream().filter(question -> !question.isMountPoint()).toList();
    if (onDevices.size() < MANY) {
      return Map.of();
    }
    var devices = onDevices.stream().map(Question::place).distinct().toList();
    var superblocks = new HashMap<String, Superblock>();
    for (int first = 0; first < devices.size(); first += BATCH) {
      superblocks.putAll(
          Superblock.read(host, devices.subList(first, Math.min(devices.size(), first + BATCH))));
    }
    var answers = new HashMap<Question, Long>();
    for (var question : onDevices) {
      var superblock = superblocks.get(question.place());
      var span = superblock == null ? OptionalLong.empty() : superblock.span(question.type());
      span.ifPresent(bytes -> answers.put(question, bytes));
    }
    return answers;
  }

  /// `find` prints each path, then runs the tool on it. The tool's output includes an untrusted
  /// label, so if a path appears twice the whole output is rejected.
  private static Map<Question, Long> together(HostCommands host, List<Question> questions)
      throws StorageFailure {
    var arguments = new ArrayList<>(List.of("find"));
    questions.forEach(question -> arguments.add(question.place()));
    arguments.addAll(List.of("-maxdepth", "0", "-print", "-exec"));
    arguments.addAll(questions.getFirst().tool());
    arguments.addAll(List.of("{}", ";"));
    try {
      // Its status says only whether any of them went wrong.
      var output = host.run(Command.of(arguments).within(BATCH_DEADLINE)).stdout();
      var byPlace =
          questions.stream().collect(Collectors.toMap(Question::place, q -> q, (a, b) -> a));
      return answers(output, byPlace);
    } catch (StorageFailure.CommandFailed noFind) {
      return Map.of();
    }
  }

  private static Map<Question, Long> answers(String output, Map<String, Question> byPlace) {
    var texts = new HashMap<Question, StringBuilder>();
    var text = new StringBuilder();
    for (var line : output.lines().toList()) {
      var question = byPlace.get(line);
      if (question == null) {
        text.append(line).append('\n');
      } else {
        text = new StringBuilder();
        if (texts.put(question, text) != null) {
          return Map.of();
        }
      }
    }
    var answers = new HashMap<Question, Long>();
    texts.forEach((question, said) ->
        question.answer(said.toString()).ifPresent(span -> answers.put(question, span)));
    return answers;
  }

  /// Empty if the tool is missing or cannot tell.
  private static OptionalLong alone(HostCommands host, Question question) throws StorageFailure {
    try {
      var result = host.run(question.command());
      return result.succeeded() ? question.answer(result.stdout()) : OptionalLong.empty();
    } catch (StorageFailure.CommandFailed noSuchTool) {
      return OptionalLong.empty();
    }
  }

  static OptionalLong ext(String output) {
    var blocks = EXT_BLOCKS.matcher(output);
    var bytes = EXT_BLOCK_BYTES.matcher(output);
    return blocks.find() && bytes.find()
        ? OptionalLong.of(Long.parseLong(blocks.group(1)) * Long.parseLong(bytes.group(1)))
        : OptionalLong.empty();
  }

  static OptionalLong xfs(String output) {
    var data = XFS_DATA.matcher(output);
    return data.find()
        ? OptionalLong.of(Long.parseLong(data.group(1)) * Long.parseLong(data.group(2)))
        : OptionalLong.empty();
  }
}
