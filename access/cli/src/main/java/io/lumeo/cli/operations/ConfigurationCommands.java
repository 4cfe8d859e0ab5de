package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ConfigurationOptions;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Printer;
import io.lumeo.cli.Printer.Column;
import io.lumeo.configuration.AutoscalerImport;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationDiff;
import io.lumeo.configuration.ConfigurationHistory;
import io.lumeo.configuration.ConfigurationHistory.Version;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.ConfigurationSchema;
import io.lumeo.configuration.Mistake;
import io.lumeo.configuration.ReadResult;
import io.lumeo.configuration.SourceText;
import io.lumeo.service.config.ConfigurationActivation;
import io.lumeo.state.Database;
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
record ConfigurationCommands(OperationsSession session) {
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

  /// The contents of a valid configuration.
  public record Checked(
      String file, int hosts, int policies, int growthRules, int channels, int reports) {
    static Checked of(Path file, Configuration configuration) {
      return new Checked(
          file.toString(),
          configuration.hosts().size(),
          configuration.policies().size(),
          configuration.growth().size(),
          configuration.channels().size(),
          configuration.reports().size());
    }

    String sentence() {
      return "%s is right: %d hosts, %d policies, %d growth rules, %d channels, %d reports"
          .formatted(file, hosts, policies, growthRules, channels, reports);
    }
  }

  @Command(
      name = "check",
      description = "Reads the configuration and lists everything that is wrong with it at once.")
  void check(@Mixin ConfigurationOptions options) throws IOException {
    var file = session.file(options);
    switch (new ConfigurationReader().read(file.sources())) {
      case ReadResult.Valid(var configuration) -> {
        var checked = Checked.of(file.path(), configuration);
        session.printer(options).done(checked.sentence(), checked);
      }
      case ReadResult.Refused(var mistakes) -> {
        session.printer(options).list(mistakes, MISTAKES);
        throw file.refused(mistakes);
      }
    }
  }

  @Command(
      name = "show",
      description = "Prints the files of the configuration, with secrets masked.")
  void show(@Mixin ConfigurationOptions options) throws IOException {
    var sources = session.file(options).sources();
    print(options, ConfigurationDiff.show(sources));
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
    var activation = session.activation(options);
    if (options.dryRun) {
      return would(
          options,
          activation.latestIfSame(activation.file().sources()),
          "put %s in force".formatted(activation.file().path()));
    }
    return report(options, activation.apply(options.reason));
  }

  /// @param same the version in force, if nothing would be another by it
  private int would(ConfigurationOptions options, Optional<Version> same, String what) {
    return same.isPresent() ? report(options, same.get()) : session.printer(options).would(what);
  }

  private int report(ConfigurationOptions options, Version version) {
    session.printer(options).done("version %d is in force".formatted(version.number()), version);
    return ExitCode.OK.code();
  }

  // --- the history

  @Command(name = "history", description = "Lists the versions that were in force.")
  void history(@Mixin ConfigurationOptions options) throws IOException {
    var versions =
        session
            .environment()
            .query(
                session.configuration(options),
                "configuration",
                state -> ConfigurationHistory.view(state).versions());
    session.printer(options).list(versions.orElse(List.of()), VERSIONS);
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
      throws IOException {
    var file = session.file(options);
    try (var database = past(options)) {
      var history = ConfigurationHistory.view(database);
      var first = from == null ? ConfigurationActivation.latest(history) : from;
      var before = ConfigurationActivation.sources(history, first);
      var after = to == null ? file.folder().read() : ConfigurationActivation.sources(history, to);
      var toName = to == null ? "now" : "version " + to;
      print(options, ConfigurationDiff.between("version " + first, before, toName, after));
    }
  }

  private Database past(ConfigurationOptions options) throws IOException {
    return session
        .environment()
        .stateOf(session.configuration(options), "configuration")
        .orElseThrow(ConfigurationActivation::noVersion);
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
      throws IOException {
    var activation = session.activation(options);
    try (var database = past(options)) {
      var history = ConfigurationHistory.view(database);
      var sources = ConfigurationActivation.sources(history, number);
      activation.file().parse(sources);
      if (options.dryRun) {
        return would(options, activation.latestIfSame(sources), "go back to version " + number);
      }
      session
          .console()
          .requireConsent(yes, "going back to version %d replaces the files".formatted(number));
      return report(options, activation.rollBack(number, history, options.reason));
    }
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
