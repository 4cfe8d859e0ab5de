package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.common.text.EditedText;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.AutoscalerConfigImporter;
import io.lumeo.configuration.ConfigurationHistory.Version;
import io.lumeo.configuration.ConfigurationSchema;
import io.lumeo.configuration.syntax.ConfigError;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.service.config.ConfigurationService;
import io.lumeo.service.local.LocalConfigAndStateService;
import java.io.IOException;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo config`: validates, applies and rolls back the configuration.
@Command(name = "config", synopsisSubcommandLabel = "COMMAND", addMethodSubcommands = false)
record ConfigurationCommands(CliSession session) {
  private static final List<Column<Version>> VERSIONS =
      List.of(
          Column.number("VERSION", Version::number),
          Column.text("TIME", version -> version.time().truncatedTo(ChronoUnit.SECONDS)),
          Column.text("AUTHOR", Version::author),
          Column.text("REASON", Version::reason));

  private static final List<Column<ConfigError>> ERROR_COLUMNS =
      List.of(
          Column.text("WHERE", m -> "%s:%d:%d".formatted(m.file(), m.line(), m.column())),
          Column.text("KEY", ConfigError::path),
          Column.text("ERROR", ConfigError::message));

  @Command(name = "check", description = "Validate the configuration and list all errors.")
  void check(@Mixin CliConfigurationOptions options) throws IOException {
    var printer = session.printer(options);
    var checked =
        new LocalConfigAndStateService(session.context(options))
            .check(errors -> printer.list(errors, ERROR_COLUMNS));
    printer.done(checked.message(), checked);
  }

  @Command(name = "show", description = "Print the configuration files, with secrets masked.")
  void show(@Mixin CliConfigurationOptions options) throws IOException {
    print(options, new ConfigurationService(session.context(options)).show());
  }

  /// Wraps plain text for structured output.
  public record TextOutput(String text) {}

  private void print(CliConfigurationOptions options, String text) {
    session
        .printer(options)
        .document(
            new TextOutput(text), () -> session.console().print(ResultPrinter.sanitize(text)));
  }

  @Command(name = "schema", description = "Print the JSON Schema of the configuration.")
  void schema() {
    session.console().print(ConfigurationSchema.text());
  }

  @Command(
      name = "apply",
      description = {
        "Apply the configuration files and record them as a new version.",
        "A running agent reloads them. If they are invalid, the previous version stays active."
      })
  int apply(@Mixin ConfigEditOptions options) throws IOException {
    var state = new LocalConfigAndStateService(session.context(options));
    return report(options, state.apply(options.reason), "apply %s".formatted(state.path()));
  }

  private int report(CliConfigurationOptions options, Optional<Version> active, String action) {
    var printer = session.printer(options);
    if (active.isEmpty()) {
      return printer.dryRun(action);
    }
    printer.done("version %d is active".formatted(active.get().number()), active.get());
    return ExitCode.OK.code();
  }

  @Command(name = "history", description = "List the applied versions.")
  void history(@Mixin CliConfigurationOptions options) throws IOException {
    session
        .printer(options)
        .list(new ConfigurationService(session.context(options)).versions(), VERSIONS);
  }

  @Command(
      name = "diff",
      description = {
        "Show the differences between two versions, with secrets masked.",
        "FROM defaults to the latest version, and TO to the current files."
      })
  void diff(
      @Mixin CliConfigurationOptions options,
      @Parameters(
              arity = "0..1",
              paramLabel = "FROM",
              description = "Configuration version to compare from.")
          @Nullable Integer from,
      @Parameters(
              arity = "0..1",
              paramLabel = "TO",
              description = "Configuration version to compare to.")
          @Nullable Integer to)
      throws IOException {
    print(options, new ConfigurationService(session.context(options)).diff(from, to));
  }

  @Command(
      name = "rollback",
      description = {
        "Roll back the configuration files to an earlier version.",
        "Apply any pending edits first, so that they are saved in the history."
      })
  int rollBack(
      @Mixin ConfigEditOptions options,
      @Parameters(
              paramLabel = "VERSION",
              description = "Version number, from 'lumeo config history'.")
          int number,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask for confirmation.")
          boolean yes)
      throws IOException {
    var active =
        new ConfigurationService(session.context(options, yes)).rollBack(number, options.reason);
    return report(options, active, "roll back to version " + number);
  }

  @Command(
      name = "import",
      description = {
        "Convert an lvm-autoscaler configuration and print the result.",
        "Reads targets with lv_path, mount_point, threshold_percent, increment_gb and"
            + " interval_seconds. Review the result before you use it."
      })
  void convert(
      @Parameters(paramLabel = "FILE", description = "File to convert, in JSON or YAML.") Path file)
      throws IOException {
    var source = new ConfigSourceFile(String.valueOf(file.getFileName()), EditedText.read(file));
    var imported = AutoscalerConfigImporter.convert(source);
    session.console().print(ResultPrinter.sanitize(imported.yaml()));
    if (!imported.errors().isEmpty()) {
      throw new StorageException.InvalidArgument(
          "%s skipped; first error: %s"
              .formatted(
                  HumanFormat.count(imported.errors().size(), "entry"),
                  imported.errors().getFirst()));
    }
  }
}
