package io.lumeo.cli;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/// Lays out the `--help` output: top-level commands grouped by topic, and examples at the end.
/// Stateless.
public final class HelpLayout {
  private static final String EXAMPLES_SECTION = "examples";

  private record Topic(String heading, String commands) {}

  private static final List<Topic> TOPICS =
      List.of(
          new Topic("Volumes", "up volume snapshot clone pool migration"),
          new Topic("Protection", "policy retention backup trash"),
          new Topic("Monitoring", "doctor host alerts channel forecast report audit"),
          new Topic("Cluster", "cluster client access-key"),
          new Topic("Containers", "csi docker-plugin snapshotter"),
          new Topic(
              "Administration",
              "serve service login config agent helper lvm grow trim tune plan state completion help"));

  private static final Set<String> COMMON_OPTIONS =
      Set.of("--dir", "--config", "--state", "--output", "--dry-run", "--yes", "--debug", "--help");

  /// The common options whose names have another meaning in some commands.
  private static final Set<Class<?>> COMMON_MIXINS =
      Set.of(CliHostOptions.class, CliChangeOptions.class, PoolFileOptions.class);

  private HelpLayout() {}

  /// Whether many commands share an option. Such options are listed after a command's own.
  public static boolean isCommon(OptionSpec option) {
    return COMMON_OPTIONS.contains(option.longestName())
        || (option.userObject() instanceof Field field
            && COMMON_MIXINS.contains(field.getDeclaringClass()));
  }

  /// Returns up to two example command lines for a command or a group of commands.
  public static List<String> examples(CommandSpec command) {
    var prefix = command.qualifiedName(" ") + " ";
    try (var file = Objects.requireNonNull(HelpLayout.class.getResourceAsStream("examples.txt"))) {
      return new String(file.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> (line + " ").startsWith(prefix))
          .limit(2)
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Adds `--help` to the root command and all its subcommands.
  static void applyTo(CommandLine root) {
    addHelp(root);
    root.getCommandSpec()
        .usageMessage()
        .commandListHeading("")
        .sectionMap()
        .put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, HelpLayout::formatTopics);
  }

  private static void addHelp(CommandLine command) {
    var spec = command.getCommandSpec();
    // Picocli's standard help mixin would shift the parameters of command methods.
    spec.addOption(
        OptionSpec.builder("-h", "--help").usageHelp(true).description("Show this help.").build());
    var sections = new ArrayList<>(spec.usageMessage().sectionKeys());
    sections.add(EXAMPLES_SECTION);
    spec.usageMessage()
        .optionListHeading("%nOptions:%n")
        .parameterListHeading("%n")
        .commandListHeading("%nCommands:%n")
        .sortOptions(false)
        .abbreviateSynopsis(true)
        .sectionKeys(sections)
        .sectionMap()
        .put(EXAMPLES_SECTION, HelpLayout::formatExamples);
    spec.usageMessage()
        .sectionMap()
        .put(UsageMessageSpec.SECTION_KEY_OPTION_LIST, HelpLayout::formatOptions);
    command.getSubcommands().values().forEach(HelpLayout::addHelp);
  }

  private static String formatOptions(Help help) {
    var options = help.commandSpec().options().stream().filter(option -> !option.hidden()).toList();
    var own =
        help.optionListExcludingGroups(
            options.stream().filter(option -> !isCommon(option)).toList());
    var common =
        help.optionListExcludingGroups(options.stream().filter(HelpLayout::isCommon).toList());
    return own.isEmpty() ? common : "%s%nCommon options:%n%s".formatted(own, common);
  }

  private static String formatTopics(Help help) {
    var text = new StringBuilder();
    for (var topic : TOPICS) {
      text.append("%n%s:%n".formatted(topic.heading()));
      for (var name : topic.commands().split(" ", -1)) {
        var command = help.subcommands().get(name);
        if (command != null) {
          text.append(
              "  %-15s%s%n".formatted(name, command.commandSpec().usageMessage().description()[0]));
        }
      }
    }
    return text.toString();
  }

  private static String formatExamples(Help help) {
    return examples(help.commandSpec()).stream()
        .collect(Collectors.joining("\n  ", "\nExamples:\n  ", "\n"));
  }
}
