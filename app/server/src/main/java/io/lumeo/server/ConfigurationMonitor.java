package io.lumeo.server;

import io.lumeo.agent.AgentStartupException;
import io.lumeo.agent.monitoring.StatelessAlertSender;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.common.supervisor.SupervisedComponent;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationDirectory;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.settings.ServerSettings;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.config.LastValidConfiguration;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Supervises a server's configuration files, and opens its agent with them.
///
/// Unusable files are a fault at once, and not only at the next reload or boot. A server that
/// starts with them continues from the [LastValidConfiguration], and reloads when they have been
/// fixed. Thread-safe.
final class ConfigurationMonitor implements ServerAgentRuntime.Factory {
  private final Path initialFile;
  private final boolean isInPool;
  private final ProcessEnvironment environment;
  private final ComponentSupervisor supervisor;

  private volatile Optional<ServedPool> pool = Optional.empty();
  private volatile @Nullable SupervisedComponent files;
  private volatile @Nullable Path openedFile;
  private volatile List<ConfigSourceFile> validSources = List.of();

  /// The configuration whose channels get the alerts that the agent cannot send.
  private volatile @Nullable Supplier<Configuration> active;

  /// The agent that has not read the files yet.
  private final AtomicReference<@Nullable ServerAgentRuntime> resumed = new AtomicReference<>();

  /// @param isInPool whether `file` is the generated one in the served directory
  ConfigurationMonitor(
      Path file, boolean isInPool, ProcessEnvironment environment, ComponentSupervisor supervisor) {
    this.initialFile = file.toAbsolutePath().normalize();
    this.isInPool = isInPool;
    this.environment = environment;
    this.supervisor = supervisor;
  }

  /// Returns the configuration that says which pool to serve, and where to listen: the one in the
  /// files, or else what remains of it.
  ///
  /// @throws IOException that says why the files are unusable, if nothing remains
  /// @throws StorageException.NotFound if the pool that was served with it has vanished
  Configuration readServerSettings() throws IOException {
    var remains = supervise().fault().flatMap(_ -> lastValid().findServerSettings());
    var configuration = remains.isPresent() ? remains.get() : readFiles();
    var directory = configuration.server().pool().map(ServerSettings.ServedPool::directory);
    if (directory.isPresent()
        && PoolBootstrapper.hasNoFiles(PoolFiles.in(directory.get()))
        && lastValid().hasServed(directory.get())) {
      throw new StorageException.NotFound(
          ("the pool in %s has vanished; mount its disk, or if the pool is gone permanently, create"
                  + " an empty one with '%s' as user %s")
              .formatted(
                  directory.get(),
                  RemedyAction.CREATE_POOL
                      .of()
                      .withOptions(List.of("--dir", directory.get().toString()))
                      .command(),
                  System.getProperty("user.name")));
    }
    return configuration;
  }

  /// Begins to keep the copy of the files. The cache may hang, so volumes must be served first.
  void keepCopy() {
    supervisor.supervise("configuration copy", this::saveCopy).awaitFirstRun();
  }

  @Override
  public Optional<ServerAgentRuntime> open(Optional<ServedPool> served) throws IOException {
    pool = served;
    if (isInPool) {
      prepare(served.orElseThrow().directory());
    }
    var runtime = reopen().orElse(null);
    if (runtime == null) {
      var fallback = fallback();
      var configuration = fallback.isPresent() ? fallback.get() : readFiles();
      active = () -> configuration;
      runtime =
          ServerAgentRuntime.open(file(), configuration, fallback.isPresent(), environment, served);
      resumed.set(fallback.isPresent() ? runtime : null);
      openedFile = file();
    }
    active = runtime::configuration;
    return Optional.of(isInPool ? runtime : runtime.allowRemoteAccess());
  }

  /// An outage of the state must not activate edits that nobody has applied.
  private Optional<ServerAgentRuntime> reopen() throws IOException {
    var last = active;
    if (last == null || !file().equals(openedFile)) {
      return Optional.empty();
    }
    try {
      var runtime = ServerAgentRuntime.open(file(), last.get(), true, environment, pool);
      resumed.updateAndGet(waiting -> waiting == null ? null : runtime);
      return Optional.of(runtime);
    } catch (AgentStartupException _) {
      return Optional.empty(); // a new state has no history
    }
  }

  /// Generates the default file, but not in place of a lost one, whose policies would vanish.
  private void prepare(Path directory) throws IOException {
    try (var trusted = TrustedDirectory.open(directory)) {
      PoolConfigFiles.requireOwn(trusted);
      if (file().toFile().length() > 0 || lastValid().find().isEmpty()) {
        PoolConfigFiles.prepare(directory);
      }
    } catch (IOException e) {
      throw ManagementApi.inDirectory(directory, e);
    }
  }

  /// Files that hang are not read a second time.
  private Optional<Configuration> fallback() {
    return supervise().fault().flatMap(_ -> lastValid().find());
  }

  private synchronized SupervisedComponent supervise() {
    var component = files;
    if (component == null) {
      component = supervisor.supervise("configuration", this::check);
      files = component;
      component.awaitFirstRun();
      var sender =
          new StatelessAlertSender(new SecretReader(environment.environment()), environment.time());
      supervisor.supervise(
          "alerts without state",
          () ->
              Optional.ofNullable(active)
                  .ifPresent(current -> sender.send(current.get(), supervisor.faults())));
    }
    return component;
  }

  private Configuration readFiles() throws IOException {
    return isInPool
        ? new PoolDirectoryConfig(pool.orElseThrow().directory()).read()
        : ConfigurationFile.of(file(), environment).read();
  }

  private void check() throws IOException {
    var file = file();
    SupervisedComponent.using("the file system of " + file);
    if (Files.notExists(file)) {
      throw new IOException(
          "%s does not exist; restore it%s"
              .formatted(
                  file,
                  isInPool
                      ? ", or for the defaults delete state/last-valid-configuration.json while the server is stopped"
                      : ""));
    }
    var sources = new ConfigurationDirectory(file).read();
    if (sources.equals(validSources)) {
      // Unchanged for a whole interval, so no editor is still writing.
      Optional.ofNullable(resumed.getAndSet(null)).ifPresent(ServerAgentRuntime::reload);
    } else if (sources.getFirst().text().isEmpty()) {
      throw new IOException(
          file
              + " is empty, as after a write to a full disk; restore it, or add a comment if that is intended");
    } else {
      var _ = new ConfigurationFile(file).parse(sources);
      validSources = sources;
    }
  }

  private void saveCopy() throws IOException {
    SupervisedComponent.using(isInPool ? "the pool's state directory" : "the cache directory");
    var sources = validSources;
    if (!sources.isEmpty()) {
      lastValid().save(sources);
    }
    if (!isInPool && pool.isPresent()) {
      lastValid().recordPool(pool.get().directory());
    }
  }

  private LastValidConfiguration lastValid() {
    return new LastValidConfiguration(file(), isInPool, environment);
  }

  private Path file() {
    return pool.map(served -> served.currentPathOf(initialFile)).orElse(initialFile);
  }
}
