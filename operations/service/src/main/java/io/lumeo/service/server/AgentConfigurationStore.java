package io.lumeo.service.server;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationHistory;
import io.lumeo.configuration.ConfigurationHistory.Version;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.ConfigurationSource;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.ReadResult;
import io.lumeo.configuration.syntax.Mistake;
import io.lumeo.configuration.syntax.SourceText;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.config.ConfigurationStore;
import io.lumeo.storage.StorageSystemException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// The configuration of the agent in this process.
record AgentConfigurationStore(ManagedSystems managed, String actor) implements ConfigurationStore {

  private static final int PATIENCE_SECONDS = 60;

  @Override
  public Optional<Path> path() {
    return read().file();
  }

  @Override
  public Configuration read() {
    return managed.configuration();
  }

  @Override
  public List<SourceText> sources() throws IOException {
    return managed.files().read();
  }

  @Override
  public Configuration parse(List<SourceText> sources) throws StorageException {
    return switch (new ConfigurationReader().read(sources)) {
      case ReadResult.Valid(var configuration) -> configuration;
      case ReadResult.Refused(var mistakes) -> throw refused(mistakes);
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
  public void checkWritable(List<SourceText> sources) throws StorageSystemException, IOException {
    managed.files().checkReplaceable(sources);
  }

  @Override
  public Version replace(List<SourceText> before, List<SourceText> sources, String reason)
      throws IOException {
    parse(sources);
    managed.files().replace(sources);
    return switch (reload(actor, reason)) {
      case ConfigurationSource.Change.Applied(var version, _) -> version;
      case ConfigurationSource.Change.Refused(var mistakes) -> {
        managed.files().replace(before);
        throw refused(mistakes);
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

  private static StorageException refused(List<Mistake> mistakes) {
    return new StorageException.InvalidArgument(
        mistakes.size() == 1
            ? "invalid configuration: %s".formatted(mistakes.getFirst())
            : "the configuration has %d errors; the first is %s"
                .formatted(mistakes.size(), mistakes.getFirst()));
  }

  private ConfigurationSource.Change reload(String author, String comment) throws IOException {
    try {
      return managed.agent().reload(author, comment).get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the server is stopping");
    } catch (ExecutionException e) {
      throw new StorageException.Failed(
          "the configuration was written but not activated: " + e.getMessage());
    } catch (TimeoutException _) {
      throw new StorageException.Failed(
          "the configuration was written and will be activated when running operations"
              + " finish; check the version history");
    }
  }
}
