package io.lumeo.service.server;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.ConfigParseResult;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationHistory;
import io.lumeo.configuration.ConfigurationHistory.Version;
import io.lumeo.configuration.ConfigurationLoader;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.syntax.ConfigError;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ConfigurationStore;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// The configuration of the agent in this process.
record AgentConfigurationStore(AgentFacade managed, String actor) implements ConfigurationStore {

  private static final int RELOAD_TIMEOUT_SECONDS = 60;

  @Override
  public Optional<Path> path() {
    return read().file();
  }

  @Override
  public Configuration read() {
    return managed.configuration();
  }

  @Override
  public List<ConfigSourceFile> sources() throws IOException {
    return managed.files().read();
  }

  @Override
  public Configuration parse(List<ConfigSourceFile> sources) throws StorageException {
    return switch (new ConfigurationReader().read(sources)) {
      case ConfigParseResult.Valid(var configuration) -> configuration;
      case ConfigParseResult.Invalid(var errors) -> throw invalid(errors);
    };
  }

  /// Operators may edit policies, so that must not activate other edits that an administrator left
  /// in the files.
  @Override
  public PolicyEditor editor() throws IOException {
    synchronized (monitor()) {
      var history = ConfigurationHistory.view(managed.state().database());
      var active = history.versions().stream().findFirst().map(Version::number);
      var sources = managed.files().read();
      if (!active.flatMap(history::sources).equals(Optional.of(sources))) {
        throw new StorageException.Busy(
            "the configuration files have unapplied changes",
            RemedyAction.APPLY_CONFIG.of().withInstruction("run '{command}' first"));
      }
      return new PolicyEditor(sources, managed.configuration());
    }
  }

  @Override
  public void checkWritable(List<ConfigSourceFile> sources) throws IOException {
    managed.files().checkReplaceable(sources);
  }

  @Override
  public Version replace(
      List<ConfigSourceFile> before, List<ConfigSourceFile> sources, String reason)
      throws IOException {
    parse(sources);
    managed.files().replace(sources);
    return switch (reload(actor, reason)) {
      case ConfigurationLoader.ReloadResult.Applied(var version, _) -> version;
      case ConfigurationLoader.ReloadResult.Refused(var errors) -> {
        managed.files().replace(before);
        throw invalid(errors);
      }
    };
  }

  @Override
  public Version rollBack(int number, ConfigurationHistory history, String reason)
      throws IOException {
    return replace(sources(), history.sources(number).orElseThrow(), reason);
  }

  @Override
  public Object monitor() {
    return managed;
  }

  private static StorageException invalid(List<ConfigError> errors) {
    return new StorageException.InvalidArgument(
        errors.size() == 1
            ? "invalid configuration: %s".formatted(errors.getFirst())
            : "the configuration has %d errors; the first is %s"
                .formatted(errors.size(), errors.getFirst()));
  }

  private ConfigurationLoader.ReloadResult reload(String author, String comment)
      throws IOException {
    try {
      return managed.agent().reload(author, comment).get(RELOAD_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the server is stopping");
    } catch (ExecutionException e) {
      throw new StorageException.Unavailable(
          "the configuration was written but not activated: " + e.getMessage());
    } catch (TimeoutException _) {
      throw new StorageException.Unavailable(
          "the configuration was written and will be activated when running operations"
              + " finish; check the version history");
    }
  }
}
