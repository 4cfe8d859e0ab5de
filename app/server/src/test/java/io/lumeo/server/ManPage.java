package io.lumeo.server;

import io.lumeo.cli.ExitCode;
import io.lumeo.cli.HelpLayout;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/// Generates roff man pages, one for each top-level command, like those of `git`.
final class ManPage {
  private final StringBuilder text = new StringBuilder();

  private ManPage() {}

  /// Returns the pages by file name. All subcommands must be instantiated.
  static Map<String, String> all(CommandLine lumeo) {
    var pages = new TreeMap<String, String>();
    pages.put("lumeo.1", first(lumeo));
    lumeo
        .getSubcommands()
        .forEach((name, command) -> {
          var section = section(name);
          pages.put("lumeo-%s.%d".formatted(name, section), of(command, section));
        });
    return pages;
  }

  /// Daemons are in section 8.
  private static int section(String command) {
    return command.matches("(lumeo-)?(helper|csi|docker-plugin|snapshotter)") ? 8 : 1;
  }

  /// Generates the configuration page from its JSON Schema.
  static String configuration(Map<?, ?> schema) {
    var page = new ManPage();
    page.begin("lumeo.yaml", 5, "configuration of the Lumeo server and agent");
    page.head("DESCRIPTION");
    page.paragraph(
        "The configuration consists of lumeo.yaml and the files in conf.d, in name order. Lists"
            + " are concatenated and blocks are merged. Duplicate and unknown keys are errors."
            + " lumeo config check reports all errors.");
    page.head("KEYS");
    page.keys(schema);
    page.head("BLOCKS");
    ((Map<?, ?>) schema.get("$defs"))
        .forEach((name, block) -> {
          page.raw(".SS %s\n".formatted(escaped(name.toString())));
          page.paragraph(String.valueOf(((Map<?, ?>) block).get("description")) + ".");
          page.keys((Map<?, ?>) block);
        });
    page.head("FILES");
    page.item("/etc/lumeo/lumeo.yaml, /etc/lumeo/conf.d/*.yaml", "The default locations.");
    page.head("SEE ALSO");
    page.raw(".BR lumeo\\-config (1),\n.BR lumeo\\-up (1)\n");
    return page.text.toString();
  }

  private void keys(Map<?, ?> block) {
    var required = block.get("required") instanceof List<?> names ? names : List.of();
    if (block.get("properties") instanceof Map<?, ?> properties) {
      properties.forEach((name, property) ->
          item(name.toString(), description((Map<?, ?>) property, required.contains(name))));
    }
  }

  private static String description(Map<?, ?> property, boolean required) {
    var references = new TreeSet<String>();
    collect(property, references);
    var description =
        property.get("description") == null ? "" : property.get("description").toString();
    return description
        + (required ? "; required" : "")
        + (references.isEmpty() ? "" : "; see " + String.join(", ", references));
  }

  private static void collect(Object node, Set<String> references) {
    switch (node) {
      case Map<?, ?> map ->
          map.forEach((key, value) -> {
            if (key.equals("$ref")) {
              references.add(value.toString().replaceFirst(".*/", ""));
            } else {
              collect(value, references);
            }
          });
      case List<?> list -> list.forEach(item -> collect(item, references));
      case null, default -> {}
    }
  }

  private static String first(CommandLine lumeo) {
    var page = new ManPage();
    page.begin("lumeo", 1, "manage thin volumes, snapshots and backups");
    page.synopsis(lumeo);
    page.head("DESCRIPTION");
    page.paragraph(String.join(" ", lines(lumeo.getCommandSpec())));
    for (var line : lumeo.getCommandSpec().usageMessage().footer()) {
      page.paragraph(line);
    }
    page.head("COMMANDS");
    lumeo
        .getSubcommands()
        .forEach((name, command) ->
            page.item("lumeo " + name, String.join(" ", lines(command.getCommandSpec()))));
    page.options(lumeo.getCommandSpec());
    page.head("EXAMPLES");
    page.examples(lumeo.getCommandSpec());
    page.exitStatus();
    page.files();
    page.end(lumeo.getSubcommands().keySet().stream().map(name -> "lumeo-" + name).toList());
    return page.text.toString();
  }

  private static String of(CommandLine command, int section) {
    var spec = command.getCommandSpec();
    var page = new ManPage();
    var about = String.join(" ", lines(spec));
    page.begin(spec.qualifiedName("-"), section, lowerFirst(about));
    page.synopsis(command);
    page.head("DESCRIPTION");
    page.paragraph(about);
    page.arguments(spec);
    page.options(spec);
    page.subcommands(command);
    for (var line : spec.usageMessage().footer()) {
      page.paragraph(line);
    }
    page.head("EXAMPLES");
    page.examples(spec);
    page.head("EXIT STATUS");
    page.raw("See\n.BR lumeo (1).\n");
    page.end(List.of("lumeo"));
    return page.text.toString();
  }

  private static String lowerFirst(String about) {
    var plain = about.endsWith(".") ? about.substring(0, about.length() - 1) : about;
    return plain.substring(0, 1).toLowerCase(Locale.ROOT) + plain.substring(1);
  }

  private static List<String> lines(CommandSpec spec) {
    return Arrays.stream(spec.usageMessage().description())
        .map(line -> line.formatted())
        .filter(line -> !line.isBlank())
        .toList();
  }

  // --- sections

  private void begin(String name, int section, String about) {
    raw(".\\\" Generated from the command definitions; see ManPagesTest.\n");
    raw(".TH %s %d\n".formatted(name.toUpperCase(Locale.ROOT), section));
    head("NAME");
    raw(escaped(name) + " \\- " + escaped(about) + "\n");
  }

  private void head(String title) {
    raw(".SH %s\n".formatted(title));
  }

  private void synopsis(CommandLine command) {
    head("SYNOPSIS");
    raw(".nf\n%s\n.fi\n".formatted(usage(command)));
  }

  private static String usage(CommandLine command) {
    var help = new Help(command.getCommandSpec(), Help.defaultColorScheme(Help.Ansi.OFF));
    return escaped(help.synopsis(0).strip());
  }

  private void subcommands(CommandLine command) {
    if (command.getSubcommands().isEmpty()) {
      return;
    }
    head("COMMANDS");
    command.getSubcommands().values().forEach(this::subcommand);
  }

  private void subcommand(CommandLine command) {
    var spec = command.getCommandSpec();
    raw(".SS %s\n".formatted(escaped(spec.qualifiedName(" "))));
    lines(spec).forEach(this::paragraph);
    if (!command.getSubcommands().isEmpty()) {
      command.getSubcommands().values().forEach(this::subcommand);
      return;
    }
    raw(".PP\n.nf\n%s\n.fi\n".formatted(usage(command)));
    spec.positionalParameters().forEach(parameter -> item(parameter.paramLabel(), parameter));
    spec.options().stream()
        .filter(ManPage::isItsOwn)
        .sorted(Comparator.comparing(HelpLayout::isCommon))
        .forEach(option -> item(names(option), option));
    Arrays.stream(spec.usageMessage().footer()).forEach(this::paragraph);
    paragraph("Examples:");
    examples(spec);
  }

  private void examples(CommandSpec spec) {
    raw(
        ".RS\n.nf\n%s\n.fi\n.RE\n"
            .formatted(escaped(String.join("\n", HelpLayout.examples(spec)))));
  }

  private void arguments(CommandSpec spec) {
    if (!spec.positionalParameters().isEmpty()) {
      head("ARGUMENTS");
      spec.positionalParameters().forEach(parameter -> item(parameter.paramLabel(), parameter));
    }
  }

  private void options(CommandSpec spec) {
    var own =
        spec.options().stream()
            .filter(option -> !option.hidden())
            .sorted(Comparator.comparing(HelpLayout::isCommon))
            .toList();
    if (!own.isEmpty()) {
      head("OPTIONS");
      own.forEach(option -> item(names(option), option));
    }
  }

  /// Excludes the options common to all commands.
  private static boolean isItsOwn(OptionSpec option) {
    return !option.hidden() && !option.usageHelp() && !option.longestName().equals("--debug");
  }

  private static String names(OptionSpec option) {
    var names = String.join(", ", option.names());
    return option.arity().max() == 0 ? names : names + " " + option.paramLabel();
  }

  private void item(String tag, ArgSpec argument) {
    item(tag, String.join(" ", Help.Ansi.OFF.string(described(argument)).split("\\s*\\R\\s*", -1)));
  }

  private static String described(ArgSpec argument) {
    var candidates = argument.completionCandidates();
    var all = new ArrayList<String>();
    if (candidates != null) {
      candidates.forEach(all::add);
    }
    return String.join(" ", argument.description())
        .replace("${COMPLETION-CANDIDATES}", String.join(", ", all))
        .replace("%%", "%");
  }

  private void item(String tag, String about) {
    raw(".TP\n.B %s\n%s\n".formatted(escaped(tag), escaped(about)));
  }

  private void paragraph(String line) {
    if (!line.isBlank()) {
      raw(".PP\n%s\n".formatted(escaped(line.replace("%n", "").replace("%%", "%"))));
    }
  }

  private void exitStatus() {
    head("EXIT STATUS");
    for (var code : ExitCode.values()) {
      item(Integer.toString(code.code()), code.meaning());
    }
  }

  private void files() {
    head("FILES");
    item("/etc/lumeo/lumeo.yaml, /etc/lumeo/conf.d/*.yaml", "The configuration.");
    item("/var/lib/lumeo", "The state database, and backups of LVM's metadata.");
    item("/var/log/lumeo/audit.jsonl", "The audit log.");
    item("~/.cache/lumeo, /var/cache/lumeo", "The cached indexes of backup repositories.");
    head("ENVIRONMENT");
    item("LUMEO_DIR", "The pool's directory.");
    item("LUMEO_CONFIG", "The configuration.");
    item("LUMEO_CACHE_DIR", "The cache directory.");
    item(
        "LUMEO_S3_RETRY_FOR",
        "How long to repeat a failed request to a backup bucket (default: 15m).");
    item("LUMEO_JAVA_OPTIONS", "Options for the JVM, separated by spaces.");
    item("LUMEO_STATE", "The directory for plans and locks.");
  }

  private void end(List<String> others) {
    head("SEE ALSO");
    raw(
        others.stream()
                .map(name -> ".BR %s (%d)".formatted(escaped(name), section(name)))
                .reduce((one, next) -> one + ",\n" + next)
                .orElse("")
            + "\n");
  }

  private void raw(String roff) {
    text.append(roff);
  }

  /// Escapes text so that it contains no roff requests and its hyphens can be copied.
  private static String escaped(String plain) {
    var roff = plain.replace("\\", "\\e").replace("-", "\\-");
    return roff.lines()
        .map(line -> line.startsWith(".") || line.startsWith("'") ? "\\&" + line : line)
        .reduce((one, next) -> one + "\n" + next)
        .orElse("");
  }
}
