package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ConfigurationOptions;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Printer;
import io.lumeo.cli.Printer.Column;
import io.lumeo.configuration.AutoscalerImport;
import io.lumeo.configuration.ConfigurationHistory.Version;
import io.lumeo.configuration.ConfigurationSchema;
import io.lumeo.configuration.syntax.Mistake;
import io.lumeo.configuration.syntax.SourceText;
import io.lumeo.service.config.ConfigurationService;
import io.lumeo.service.config.StateService;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo config …`
@Command(name = "config", synopsisSubcommandLabel = "COMMAND")
record ConfigurationCommands(CliSession session) {
  private static final List<Column<Version>> VERSIONS =
      List.of(
          Column.number("VERSION", Version::number),
          Column.text("TIME", version -> version.time().truncatedTo(ChronoUnit.SECONDS)),
          Column.text("AUTHOR", Version::author),
          Column.text("REASON", Version::reason));

  private static final List<Column<Mistake>> MISTAKES =
      List.of(
          Column.text("WHERE", m -> "%s:%d:%d".formatted(m.file(), m.line(), m.column())),
          Column.text("KEY", Mistake::path),
          Column.text("MISTAKE", Mistake::message));

  @Command(
      name = "check",
      description = "Reads the configuration and lists everything that is wrong with it at once.")
  void check(@Mixin ConfigurationOptions options) throws IOException {
    var printer = session.printer(options);
    var checked =
        new StateService(session.context(options)).check(errors -> printer.list(errors, MISTAKES));
    printer.done(checked.sentence(), checked);
  }

  @Command(
      name = "show",
      description = "Prints the files of the configuration, with secrets masked.")
  void show(@Mixin ConfigurationOptions options) throws IOException {
    print(options, new ConfigurationService(session.context(options)).show());
  }

  /// Text that is for people as it is.
  public record Text(String text) {}

  private void print(ConfigurationOptions options, String text) {
    session
        .printer(options)
        .document(new Text(text), () -> session.console().print(Printer.plain(text)));
  }

  @Command(name = "schema", description = "Prints the JSON Schema of the configuration.")
  void schema() {
    session.console().print(ConfigurationSchema.text());
  }

  // --- putting in force

  @Command(
      name = "apply",
      description = {
        "Puts the files in force as they are now, and notes them in the history.",
        "A running agent is told to read them. Files with a mistake are refused and the old ones go"
            + " on."
      })
  int apply(@Mixin EditOptions options) throws IOException {
    var state = new StateService(session.context(options));
    return report(options, state.apply(options.reason), "put %s in force".formatted(state.path()));
  }

  private int report(ConfigurationOptions options, Optional<Version> active, String would) {
    var printer = session.printer(options);
    if (active.isEmpty()) {
      return printer.would(would);
    }
    printer.done("version %d is in force".formatted(active.get().number()), active.get());
    return ExitCode.OK.code();
  }

  // --- the history

  @Command(name = "history", description = "Lists the versions that were in force.")
  void history(@Mixin ConfigurationOptions options) throws StorageFailure, IOException {
    session
        .printer(options)
        .list(new ConfigurationService(session.context(options)).versions(), VERSIONS);
  }

  @Command(
      name = "diff",
      description = {
        "Shows what changed from one version to another, as 'diff -u' does; secrets are masked.",
        "Without TO up to the files as they are now, without FROM since the latest version."
      })
  void diff(
      @Mixin ConfigurationOptions options,
      @Parameters(arity = "0..1", paramLabel = "FROM", description = "A version.")
          @Nullable Integer from,
      @Parameters(arity = "0..1", paramLabel = "TO", description = "A later version.")
          @Nullable Integer to)
      throws StorageFailure, IOException {
    print(options, new ConfigurationService(session.context(options)).diff(from, to));
  }

  @Command(
      name = "rollback",
      description = {
        "Puts an older version in force: the files become those of that time, as a new version.",
        "What is in the files now has to be in the history: apply it first."
      })
  int rollBack(
      @Mixin EditOptions options,
      @Parameters(paramLabel = "VERSION", description = "As 'lumeo config history' lists it.")
          int number,
      @Option(
              names = {"-y", "--yes"},
              description = "Do it without asking.")
          boolean yes)
      throws StorageFailure, IOException {
    var active =
        new ConfigurationService(session.context(options, yes)).rollBack(number, options.reason);
    return report(options, active, "go back to version " + number);
  }

  // --- from elsewhere

  @Command(
      name = "import",
      description = {
        "Prints a configuration made of a file of lvm-autoscaler's: targets with lv_path,"
            + " mount_point, threshold_percent, increment_gb and interval_seconds.",
        "Look through it before you use it."
      })
  void convert(@Parameters(paramLabel = "FILE", description = "JSON or YAML.") Path file)
      throws IOException {
    var source = new SourceText(String.valueOf(file.getFileName()), Files.readString(file));
    var imported = AutoscalerImport.convert(source);
    session.console().print(Printer.plain(imported.yaml()));
    if (!imported.mistakes().isEmpty()) {
      throw new StorageException.InvalidArgument(
          "%d entries are left out; the first: %s"
              .formatted(imported.mistakes().size(), imported.mistakes().getFirst()));
    }
  }
}
