package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationHistory;
import io.lumeo.configuration.ConfigurationHistory.Version;
import io.lumeo.configuration.ConfigurationSource;
import io.lumeo.configuration.Mistake;
import io.lumeo.configuration.ReadResult;
import io.lumeo.configuration.SourceText;
import io.lumeo.state.Database;
import io.lumeo.storage.ChangeLocks;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Activates a configuration: through the running agent, or in the history if none runs.
record ConfigurationActivation(OperationsSession session, ConfigurationFile file) {

  /// The configuration in these files, if valid.
  ///
  /// @throws StorageException.InvalidArgument if they are not
  Configuration valid(List<SourceText> sources) throws StorageException {
    return switch (ConfigurationFile.reader().read(sources)) {
      case ReadResult.Valid(var configuration) -> configuration;
      case ReadResult.Refused(var mistakes) -> throw refused(file.path(), mistakes);
    };
  }

  static StorageException.InvalidArgument refused(Path file, List<Mistake> mistakes) {
    return new StorageException.InvalidArgument(
        mistakes.size() == 1
            ? "%s is refused: %s".formatted(file, mistakes.getFirst())
            : "%s is refused for %d mistakes; the first is %s"
                .formatted(file, mistakes.size(), mistakes.getFirst()));
  }

  /// The version that is in force, if it is of just these files, which have to be right.
  Optional<Version> latestIfSame(List<SourceText> sources) throws IOException {
    var state = session.stateOf(valid(sources), "configuration");
    if (state.isEmpty()) {
      return Optional.empty();
    }
    try (var database = state.get()) {
      var history = ConfigurationHistory.view(database);
      return history.versions().stream()
          .findFirst()
          .filter(latest -> history.sources(latest.number()).filter(sources::equals).isPresent());
    }
  }

  /// Puts the files in force as they are.
  Version apply(String reason) throws IOException {
    var sources = file.folder().read();
    var configuration = valid(sources);
    var id = agent(configuration).id();
    return id.isPresent()
        ? told(id.getAsLong(), configuration, sources, reason)
        : applied(configuration, source -> source.reload(session.author(), reason));
  }

  /// Writes other files, and puts them in force. Nothing is written if they are not right.
  ///
  /// @param before the files that `sources` were made from
  /// @throws StorageException.Busy if they have changed since: that change would be lost
  Version replace(List<SourceText> before, List<SourceText> sources, String reason)
      throws IOException {
    var locks = new ChangeLocks(valid(sources).state());
    try (var _ = locks.take("configuration", file.path().toString())) {
      if (!file.folder().read().equals(before)) {
        throw new StorageException.Busy(
            "%s or its conf.d has changed meanwhile, so nothing was written; try again"
                .formatted(file.path()));
      }
      file.folder().replace(sources);
      return apply(reason);
    } catch (StorageFailure notLocked) {
      throw new StorageException.Busy(String.valueOf(notLocked.getMessage()));
    }
  }

  /// Puts a version of the history in force again.
  Version rollBack(int number, ConfigurationHistory history, String reason) throws IOException {
    var now = file.folder().read();
    var configuration = valid(now);
    var sources = sources(history, number);
    OptionalLong id = agent(configuration).id();
    if (id.isEmpty()) {
      return applied(configuration, source -> source.rollBack(number, session.author(), reason));
    }
    if (!sources(history, latest(history)).equals(now)) {
      throw new StorageException.Busy(
          "the files hold what no version does, and would lose it; 'lumeo config apply' first");
    }
    file.folder().replace(sources);
    return told(id.getAsLong(), configuration, sources, "back to %d: %s".formatted(number, reason));
  }

  static int latest(ConfigurationHistory history) throws StorageException {
    return history.versions().stream()
        .findFirst()
        .map(Version::number)
        .orElseThrow(() ->
            new StorageException.NotFound(
                "there is no version yet; 'lumeo config apply' makes the first"));
  }

  static List<SourceText> sources(ConfigurationHistory history, int number)
      throws StorageException {
    return history
        .sources(number)
        .orElseThrow(() ->
            new StorageException.NotFound(
                "there is no version %d; see 'lumeo config history'".formatted(number)));
  }

  private RunningAgent agent(Configuration configuration) {
    return new RunningAgent(
        session.surroundings().statePlace(configuration), session.surroundings().connections());
  }

  /// A change of what is in force, where no agent runs.
  @FunctionalInterface
  private interface Act {
    ConfigurationSource.Change on(ConfigurationSource source);
  }

  private Version applied(Configuration configuration, Act act) throws IOException {
    Files.createDirectories(configuration.state());
    try (var database = Database.open(session.surroundings().statePlace(configuration))) {
      var history = ConfigurationHistory.open(database, session.surroundings().time());
      var source = new ConfigurationSource(file.folder(), ConfigurationFile.reader(), history);
      return switch (act.on(source)) {
        case ConfigurationSource.Change.Applied(var version, _) -> version;
        case ConfigurationSource.Change.Refused(var mistakes) ->
            throw refused(file.path(), mistakes);
      };
    }
  }

  /// Has the agent read the files, and waits until its history has them, with their author.
  private Version told(
      long id, Configuration configuration, List<SourceText> sources, String reason)
      throws IOException {
    try (var database = Database.openBeside(session.surroundings().statePlace(configuration))) {
      ConfigurationHistory.open(database, session.surroundings().time())
          .announce(sources, session.author(), reason);
    }
    agent(configuration).reload(id);
    try (var database = Database.openToRead(session.surroundings().statePlace(configuration))) {
      return new ReloadWait(ConfigurationHistory.view(database), session.surroundings().time())
          .await(sources, id);
    }
  }
}
