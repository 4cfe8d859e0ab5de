package io.lumeo.service.config;

import io.lumeo.agent.process.SignalHandlers;
import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.configuration.ConfigParseResult;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationHistory;
import io.lumeo.configuration.ConfigurationHistory.Version;
import io.lumeo.configuration.ConfigurationLoader;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ConfigurationStore;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.plan.PoolLockManager;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Activates a configuration: through the running agent, or in the history if none runs.
public record FileConfigurationStore(ProcessEnvironment environment, ConfigurationFile file)
    implements ConfigurationStore {
  private static final int RELOAD_POLLS = 600;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  @Override
  public Optional<Path> path() {
    return Optional.of(file.path().toAbsolutePath().normalize());
  }

  @Override
  public Configuration read() throws IOException {
    return current().read();
  }

  @Override
  public List<ConfigSourceFile> sources() throws IOException {
    return current().sources();
  }

  @Override
  public Configuration parse(List<ConfigSourceFile> sources) throws StorageException {
    return file.parse(sources);
  }

  @Override
  public PolicyEditor editor() throws IOException {
    var sources = sources();
    return new PolicyEditor(sources, parse(sources));
  }

  @Override
  public void checkWritable(List<ConfigSourceFile> sources) throws IOException {
    if (!current().isUnwritten()) {
      current().directory().checkReplaceable(sources);
    }
  }

  /// The first edit of a pool's configuration writes its file.
  private ConfigurationFile current() {
    return Files.exists(file.path()) ? new ConfigurationFile(file.path()) : file;
  }

  /// Returns the latest version in the state database of `current`; empty if there is none, or this
  /// release cannot parse it.
  public Optional<Configuration> lastApplied(Configuration current) throws IOException {
    return environment
        .query(
            current,
            "configuration",
            database -> ConfigurationHistory.view(database).latestSources())
        .flatMap(sources -> sources)
        .flatMap(sources ->
            new ConfigurationReader().read(sources) instanceof ConfigParseResult.Valid(var applied)
                ? Optional.of(applied)
                : Optional.empty());
  }

  /// The active version, if it consists of exactly these sources.
  public Optional<Version> latestIfSame(List<ConfigSourceFile> sources) throws IOException {
    return environment
        .query(file.parse(sources), "configuration", database -> latestIfSame(database, sources))
        .flatMap(version -> version);
  }

  private static Optional<Version> latestIfSame(
      StateDatabase database, List<ConfigSourceFile> sources) {
    var history = ConfigurationHistory.view(database);
    return history.versions().stream()
        .findFirst()
        .filter(latest -> history.sources(latest.number()).filter(sources::equals).isPresent());
  }

  /// Activates the current files.
  public Version apply(String reason) throws IOException {
    var sources = file.ensureWritten().directory().read();
    var configuration = file.parse(sources);
    var agent = environment.agentPid(configuration);
    return agent.isPresent()
        ? throughAgent(agent.getAsLong(), configuration, sources, reason)
        : withoutAgent(configuration, source -> source.reload(environment.author(), reason));
  }

  /// Writes and activates new files. Nothing is written if they are invalid.
  ///
  /// @param before the files that `sources` were derived from
  /// @throws StorageException.Busy if those were modified concurrently
  @Override
  public Version replace(
      List<ConfigSourceFile> before, List<ConfigSourceFile> sources, String reason)
      throws IOException {
    var locks = new PoolLockManager(file.parse(sources).state());
    try (var _ = locks.acquire("configuration", file.path().toString())) {
      if (!file.ensureWritten().directory().read().equals(before)) {
        throw new StorageException.Busy(
            "%s or its conf.d was modified concurrently, so nothing was written; try again"
                .formatted(file.path()));
      }
      file.ensureWritten().directory().replace(sources);
      return apply(reason);
    }
  }

  /// Reactivates a version from the history.
  @Override
  public Version rollBack(int number, ConfigurationHistory history, String reason)
      throws IOException {
    var now = file.ensureWritten().directory().read();
    var configuration = file.parse(now);
    var agent = environment.agentPid(configuration);
    if (agent.isEmpty()) {
      return withoutAgent(
          configuration, source -> source.rollBack(number, environment.author(), reason));
    }
    if (!ConfigurationService.sources(history, ConfigurationService.latest(history)).equals(now)) {
      throw new StorageException.Busy(
          "the configuration files have unapplied changes that would be lost",
          RemedyAction.APPLY_CONFIG.of().withInstruction("run '{command}' first"));
    }
    var sources = ConfigurationService.sources(history, number);
    file.ensureWritten().directory().replace(sources);
    return throughAgent(
        agent.getAsLong(), configuration, sources, "roll back to %d: %s".formatted(number, reason));
  }

  private Version withoutAgent(
      Configuration configuration,
      Function<ConfigurationLoader, ConfigurationLoader.ReloadResult> change)
      throws IOException {
    Files.createDirectories(configuration.state());
    try (var database = StateDatabase.open(environment.stateLocation(configuration))) {
      var history = ConfigurationHistory.open(database, environment.time());
      var source =
          new ConfigurationLoader(
              file.ensureWritten().directory(), new ConfigurationReader(), history);
      return switch (change.apply(source)) {
        case ConfigurationLoader.ReloadResult.Applied(var version, _) -> version;
        case ConfigurationLoader.ReloadResult.Refused(var errors) -> throw file.invalid(errors);
      };
    }
  }

  /// Signals the agent to reload, and waits up to a minute for the new version to appear in the
  /// history.
  private Version throughAgent(
      long pid, Configuration configuration, List<ConfigSourceFile> sources, String reason)
      throws IOException {
    try (var database = StateDatabase.openShared(environment.stateLocation(configuration))) {
      ConfigurationHistory.open(database, environment.time())
          .announce(sources, environment.author(), reason);
      requestReload(pid);
      for (int i = 0; i < RELOAD_POLLS; i++) {
        var version = latestIfSame(database, sources);
        if (version.isPresent()) {
          return version.get();
        }
        environment.time().newWakeup().await(POLL_INTERVAL);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
    throw new StorageException.Unavailable(
        "the agent (process %d) did not activate the configuration; check its log".formatted(pid));
  }

  private void requestReload(long pid) throws IOException, InterruptedException {
    var kill =
        HostCommand.of("kill", "-" + SignalHandlers.RELOAD, Long.toString(pid))
            .withTimeout(Duration.ofSeconds(10));
    try {
      var result = environment.connections().local(false).run(kill);
      if (!result.succeeded()) {
        throw new IOException(
            "cannot signal the agent (process %d): %s".formatted(pid, result.errorLine()));
      }
    } catch (HostCommandException e) {
      throw new IOException(
          "cannot signal the agent (process %d): %s".formatted(pid, e.getMessage()), e);
    }
  }
}
