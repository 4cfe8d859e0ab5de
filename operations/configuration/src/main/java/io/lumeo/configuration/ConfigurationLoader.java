package io.lumeo.configuration;

import io.lumeo.configuration.syntax.ConfigError;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;

/// Holds and reloads the current configuration. A bad file is refused and the old one stays.
/// Thread-safe.
public final class ConfigurationLoader {
  private final ConfigurationDirectory directory;
  private final ConfigurationReader reader;
  private final ConfigurationHistory history;
  private final AtomicReference<Optional<Configuration>> current =
      new AtomicReference<>(Optional.empty());
  private final ReentrantLock lock = new ReentrantLock();

  /// The result of a reload or rollback.
  public sealed interface ReloadResult {
    /// The new configuration is active.
    record Applied(ConfigurationHistory.Version version, Configuration configuration)
        implements ReloadResult {}

    /// The new configuration was rejected, and the previous one stays active.
    record Refused(List<ConfigError> errors) implements ReloadResult {}
  }

  /// A source without a configuration until the first [#reload].
  public ConfigurationLoader(
      ConfigurationDirectory directory, ConfigurationReader reader, ConfigurationHistory history) {
    this.directory = directory;
    this.reader = reader;
    this.history = history;
  }

  /// The current configuration; empty until the first successful reload.
  public Optional<Configuration> current() {
    return current.get();
  }

  /// Reads and applies the current files. The author and the reason are recorded in the history.
  public ReloadResult reload(String author, String reason) {
    lock.lock();
    try {
      return apply(directory.read(), author, reason);
    } catch (IOException e) {
      return refused(e);
    } finally {
      lock.unlock();
    }
  }

  /// Applies the version that was active last, without reading or changing the files.
  public ReloadResult resume() {
    lock.lock();
    try {
      var sources =
          history
              .latestSources()
              .orElseThrow(() ->
                  new IOException(
                      "the state database has no earlier configuration to continue from"));
      return apply(sources, "agent", "the agent started");
    } catch (IOException e) {
      return refused(e);
    } finally {
      lock.unlock();
    }
  }

  /// Restores an older version's files and applies them as a new version. The present files are
  /// saved in the history first.
  public ReloadResult rollBack(int number, String author, String reason) {
    lock.lock();
    try {
      var sources = history.sources(number);
      if (sources.isEmpty()) {
        return refused(
            new IOException("configuration version %d does not exist".formatted(number)));
      }
      // An old version may be invalid for this program.
      if (reader.read(sources.get()) instanceof ConfigParseResult.Invalid(var errors)) {
        return new ReloadResult.Refused(errors);
      }
      if (directory.exists()) {
        record(directory.read(), author, "saved before rollback to version " + number);
      }
      directory.replace(sources.get());
      return apply(sources.get(), author, "rollback to version %d: %s".formatted(number, reason));
    } catch (IOException e) {
      return refused(e);
    } finally {
      lock.unlock();
    }
  }

  private ReloadResult apply(List<ConfigSourceFile> sources, String author, String reason)
      throws IOException {
    return switch (reader.read(sources)) {
      case ConfigParseResult.Invalid(var errors) -> new ReloadResult.Refused(errors);
      case ConfigParseResult.Valid(var valid) -> {
        var configuration = valid.withFile(directory.main());
        var version = record(sources, author, reason);
        current.set(Optional.of(configuration));
        yield new ReloadResult.Applied(version, configuration);
      }
    };
  }

  private ConfigurationHistory.Version record(
      List<ConfigSourceFile> sources, String author, String reason) throws IOException {
    try {
      return history.record(sources, author, reason);
    } catch (RuntimeException full) {
      throw new IOException(
          "cannot save the configuration history: %s".formatted(full.getMessage()), full);
    }
  }

  private ReloadResult refused(IOException problem) {
    return new ReloadResult.Refused(
        List.of(
            new ConfigError(directory.mainName(), 1, 1, "", String.valueOf(problem.getMessage()))));
  }
}
