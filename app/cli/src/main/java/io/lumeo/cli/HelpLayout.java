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

/// Lays out the `--help` output: the list of top-level commands, and examples at the end.
/// Stateless.
public final class HelpLayout {
  private static final String EXAMPLES_SECTION = "examples";

  private record Topic(String heading, String commands) {}

  /// The commands that `lumeo --help` lists, which must fit on a screen of 80 by 24 characters.
  private static final Topic EVERYDAY =
      new Topic(
          "Everyday commands",
          "up volume snapshot backup policy trash pool doctor iostat login cluster");

  private static final List<Topic> TOPICS =
      List.of(
          new Topic("Volumes", "up volume snapshot pool auto-extend migration"),
          new Topic("Protection", "policy backup replica trash"),
          new Topic(
              "Monitoring", "doctor login system alerts channel iostat forecast report audit"),
          new Topic("Cluster", "cluster client bucket access-key"),
          new Topic("Containers", "csi docker-plugin snapshotter"),
          new Topic("Administration", "service config helper lvm tune plan state completion help"));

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

  /// Returns a few example command lines for a command or a group of commands.
  public static List<String> examples(CommandSpec command) {
    var prefix = command.qualifiedName(" ") + " ";
    try (var file = Objects.requireNonNull(HelpLayout.class.getResourceAsStream("examples.txt"))) {
      return new String(file.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> (line + " ").startsWith(prefix))
          .limit(command.parent() == null ? 4 : 2)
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
        .sectionKeys(
            List.of(
                UsageMessageSpec.SECTION_KEY_SYNOPSIS_HEADING,
                UsageMessageSpec.SECTION_KEY_SYNOPSIS,
                UsageMessageSpec.SECTION_KEY_DESCRIPTION,
                UsageMessageSpec.SECTION_KEY_COMMAND_LIST,
                UsageMessageSpec.SECTION_KEY_FOOTER,
                EXAMPLES_SECTION))
        .sectionMap()
        .put(
            UsageMessageSpec.SECTION_KEY_COMMAND_LIST,
            help -> formatTopics(help, List.of(EVERYDAY)));
  }

  /// Lists all top-level commands by topic, and the options of the root command.
  static String formatAllCommands(CommandLine root) {
    var help = root.getHelp();
    return "%s%nOptions:%n%s"
        .formatted(formatTopics(help, TOPICS).stripLeading(), help.optionList());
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

  private static String formatTopics(Help help, List<Topic> topics) {
    var text = new StringBuilder();
    for (var topic : topics) {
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
