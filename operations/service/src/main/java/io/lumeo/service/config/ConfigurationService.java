package io.lumeo.service.config;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.ChannelSecretFiles;
import io.lumeo.configuration.ConfigParseResult;
import io.lumeo.configuration.ConfigurationDiff;
import io.lumeo.configuration.ConfigurationHistory;
import io.lumeo.configuration.ConfigurationHistory.Version;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.HostAccessSettings;
import io.lumeo.configuration.syntax.ConfigError;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ConfigurationStore;
import io.lumeo.service.ServiceContext;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Reads, validates, replaces and rolls back the configuration. Differences have secrets masked.
public record ConfigurationService(ServiceContext context) {
  /// The main file, with its secrets.
  ///
  /// @param version the number of the active version, or of the requested one
  /// @param errors the errors that keep the files from being activated
  public record ConfigurationView(String text, int version, List<ConfigError> errors) {}

  /// Returns the current main file.
  public ConfigurationView current() throws IOException {
    return view(store().sources(), versions().stream().findFirst().map(Version::number).orElse(0));
  }

  /// Returns a stored version.
  ///
  /// @throws IOException if the version does not exist or cannot be read
  public ConfigurationView version(int number) throws IOException {
    return view(withHistory(history -> sources(history, number)), number);
  }

  /// All files as one text, with secrets masked.
  public String show() throws IOException {
    return ConfigurationDiff.show(store().sources());
  }

  /// The errors that the configuration would have with this main file.
  public List<ConfigError> check(String text) throws IOException {
    var sources = withMainFile(text);
    return switch (read(sources)) {
      case ConfigParseResult.Invalid(var errors) -> errors;
      case ConfigParseResult.Valid(var after) ->
          new ConfigurationChecker(context)
              .previewEdit(store().read(), after).stream()
                  .map(it -> new ConfigError(sources.getFirst().file(), 1, 1, "", it.message()))
                  .toList();
    };
  }

  /// Replaces the main file and activates the result. A dry run returns version 0.
  public ConfigurationView replace(String text, String reason) throws IOException {
    var store = store();
    synchronized (store.monitor()) {
      var sources = withMainFile(text);
      validate(store, sources);
      if (context.dryRun()) {
        return view(sources, 0);
      }
      return view(sources, store.replace(store.sources(), sources, reason).number());
    }
  }

  /// The versions that were active, the latest first.
  public List<Version> versions() throws IOException {
    return context.withState(
        context.configuration(),
        "configuration",
        state ->
            state
                .map(ConfigurationHistory::view)
                .map(ConfigurationHistory::versions)
                .orElse(List.of()));
  }

  /// A unified diff.
  ///
  /// @param from null for the latest version
  /// @param to null for the files as they are now
  public String diff(@Nullable Integer from, @Nullable Integer to) throws IOException {
    return withHistory(history -> {
      int first = from == null ? latest(history) : from;
      return ConfigurationDiff.between(
          "version " + first,
          sources(history, first),
          to == null ? "now" : "version " + to,
          to == null ? store().sources() : sources(history, to));
    });
  }

  /// Activates an earlier version, after confirmation.
  ///
  /// @return the active version; empty if a dry run would change it
  /// @throws IOException if the version does not exist or cannot be activated, or the caller
  ///   declines
  public Optional<Version> rollBack(int number, String reason) throws IOException {
    var store = store();
    return withHistory(history -> {
      var sources = sources(history, number);
      // Such files are never rewritten, so an old channel can send only its own secret again.
      validate(store, sources, new ChannelSecretFiles(context.configuration().state())::contains);
      if (context.dryRun()) {
        return sources.equals(sources(history, latest(history)))
            ? Optional.of(history.versions().getFirst())
            : Optional.empty();
      }
      context.confirm("the configuration files will be replaced by version %d".formatted(number));
      synchronized (store.monitor()) {
        return Optional.of(store.rollBack(number, history, reason));
      }
    });
  }

  private void validate(ConfigurationStore store, List<ConfigSourceFile> sources)
      throws IOException {
    validate(store, sources, _ -> false);
  }

  /// @param isHarmless tests the secret files of channels
  private void validate(
      ConfigurationStore store, List<ConfigSourceFile> sources, Predicate<String> isHarmless)
      throws IOException {
    var after = store.parse(sources);
    if (!context.requester().hasHostAccess()) {
      var added = HostAccessSettings.added(store.sources(), sources, isHarmless);
      if (!added.isEmpty()) {
        context.requireHostAccess("change '%s'".formatted(String.join("', '", added)));
      }
    }
    new ConfigurationChecker(context).checkEdit(store.read(), after).forEach(context::warn);
  }

  private interface HistoryQuery<T> {
    T run(ConfigurationHistory history) throws IOException;
  }

  private <T> T withHistory(HistoryQuery<T> query) throws IOException {
    return context.withState(
        context.configuration(),
        "configuration",
        state ->
            query.run(
                ConfigurationHistory.view(state.orElseThrow(ConfigurationService::noVersion))));
  }

  private ConfigurationStore store() throws IOException {
    return context.configurationStore("");
  }

  private static ConfigurationView view(List<ConfigSourceFile> sources, int version) {
    return new ConfigurationView(sources.getFirst().text(), version, errors(sources));
  }

  private static List<ConfigError> errors(List<ConfigSourceFile> sources) {
    return switch (read(sources)) {
      case ConfigParseResult.Valid _ -> List.of();
      case ConfigParseResult.Invalid(var errors) -> errors;
    };
  }

  private static ConfigParseResult read(List<ConfigSourceFile> sources) {
    // A request is interrupted at its deadline.
    return new ConfigurationReader().read(sources, Thread.currentThread()::isInterrupted);
  }

  /// The files with another main one.
  private List<ConfigSourceFile> withMainFile(String text) throws IOException {
    var sources = new ArrayList<>(store().sources());
    sources.set(0, new ConfigSourceFile(sources.getFirst().file(), text));
    return sources;
  }

  static int latest(ConfigurationHistory history) throws StorageException {
    return history.versions().stream()
        .findFirst()
        .orElseThrow(ConfigurationService::noVersion)
        .number();
  }

  static StorageException noVersion() {
    return new StorageException.NotFound(
        "the configuration history is empty",
        RemedyAction.APPLY_CONFIG
            .of()
            .withInstruction("create the first version with '{command}'"));
  }

  static List<ConfigSourceFile> sources(ConfigurationHistory history, int number)
      throws StorageException {
    return history
        .sources(number)
        .orElseThrow(() ->
            new StorageException.NotFound(
                "version %d does not exist".formatted(number),
                RemedyAction.SHOW_CONFIG_HISTORY.of().withInstruction("see '{command}'")));
  }
}
