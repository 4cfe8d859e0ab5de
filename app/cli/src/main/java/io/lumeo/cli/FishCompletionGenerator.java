package io.lumeo.cli;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/// Generates the fish completion script: each command's subcommands, options, arguments and short
/// descriptions.
final class FishCompletionGenerator {
  private final String name;
  private final List<String> commands = new ArrayList<>();
  private final List<String> lines = new ArrayList<>();

  private FishCompletionGenerator(String name) {
    this.name = name;
  }

  /// The script for a command and all below it.
  static String of(CommandSpec root) {
    var completion = new FishCompletionGenerator(root.name());
    completion.add("", root);
    // `__NAME_at 'volume create'` tests whether exactly these subcommands precede the cursor.
    return """
    # Completes %1$s in fish.
    function __%1$s_at
        set -l tokens (commandline -opc)
        set -e tokens[1]
        set -l path
        for word in $tokens
            string match -q -- '-*' $word; and continue
            contains -- (string join ' ' $path $word) $__%1$s_commands; or break
            set -a path $word
        end
        test "$path" = "$argv[1]"
    end
    complete -c %1$s -f
    """
            .formatted(root.name())
        + "set -g __%s_commands %s\n"
            .formatted(
                root.name(),
                completion.commands.stream()
                    .map(FishCompletionGenerator::quoted)
                    .collect(Collectors.joining(" ")))
        + String.join("\n", completion.lines)
        + "\n";
  }

  private void add(String path, CommandSpec command) {
    command.options().stream().filter(option -> !option.hidden()).forEach(each -> add(path, each));
    if (command.positionalParameters().stream().anyMatch(FishCompletionGenerator::isFile)) {
      add(path, "-F");
    }
    command.positionalParameters().stream()
        .filter(FishCompletionGenerator::hasCandidates)
        .forEach(parameter -> add(path, "-a " + candidates(parameter)));
    command
        .subcommands()
        .forEach((word, below) -> {
          var longer = (path + " " + word).strip();
          commands.add(longer);
          add(
              path,
              "-a %s -d %s"
                  .formatted(word, summary(below.getCommandSpec().usageMessage().description())));
          add(longer, below.getCommandSpec());
        });
  }

  private void add(String path, OptionSpec option) {
    var line = new StringBuilder();
    for (var each : option.names()) {
      line.append(each.startsWith("--") ? " -l " : " -s ").append(each.replaceFirst("^--?", ""));
    }
    if (option.arity().min() > 0) {
      line.append(isFile(option) ? " -r -F" : " -x");
    }
    if (hasCandidates(option)) {
      line.append(" -a ").append(candidates(option));
    }
    line.append(" -d ").append(summary(option.description()));
    add(path, line.toString().strip());
  }

  private void add(String path, String what) {
    lines.add(
        "complete -c %s -n %s %s"
            .formatted(name, quoted("__%s_at '%s'".formatted(name, path)), what));
  }

  private static boolean isFile(ArgSpec argument) {
    return argument.type() == Path.class;
  }

  private static boolean hasCandidates(ArgSpec argument) {
    return argument.completionCandidates() != null;
  }

  private static String candidates(ArgSpec argument) {
    return quoted(
        StreamSupport.stream(argument.completionCandidates().spliterator(), false)
            .collect(Collectors.joining(" ")));
  }

  /// The first sentence, without parentheses and variables.
  private static String summary(String... description) {
    var first = description.length == 0 ? "" : description[0];
    return quoted(
        first
            .replaceFirst("[.:;] .*|\\.$", "")
            .replaceAll(" *\\([^)]*\\)?|: \\$\\{.*", "")
            .replace("%%", "%")
            .strip());
  }

  private static String quoted(String text) {
    return "'" + text.replace("\\", "\\\\").replace("'", "\\'") + "'";
  }
}
