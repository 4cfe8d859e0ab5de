package io.lumeo.service.config;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.configuration.ConfigParseResult;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationDirectory;
import io.lumeo.configuration.ConfigurationHistory;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.copies.objects.CacheDirectory;
import io.lumeo.host.StorageDirectories;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.state.StateDatabase;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/// Finds the last valid version of a configuration whose files are unusable.
///
/// The history in the state database is the record of it, but only the configuration says where
/// that database is. A server therefore keeps a private copy of the files. Without a copy, as after
/// an upgrade, the history is used if the keys that locate it are still valid.
///
/// @param file the main configuration file, absolute
/// @param isInPool whether it is a pool's own; its copy is then in the pool's directory, and
///   otherwise in the user's cache
public record LastValidConfiguration(Path file, boolean isInPool, ProcessEnvironment environment) {
  private static final System.Logger LOG = System.getLogger(LastValidConfiguration.class.getName());
  private static final int MAX_BYTES = 16 << 20;

  /// The pool that a server has opened with this configuration.
  record ServedPoolRecord(String directory) {}

  /// Replaces the copy with valid sources. Does nothing if this user has no cache directory.
  ///
  /// @throws IOException if it cannot be written; the previous copy then stays
  public void save(List<ConfigSourceFile> sources) throws IOException {
    write(name(), sources);
  }

  /// Records that a server has opened the pool in this directory. Does nothing if this user has no
  /// cache directory.
  public void recordPool(Path pool) throws IOException {
    write(poolRecordName(), new ServedPoolRecord(pool.toAbsolutePath().normalize().toString()));
  }

  /// Returns whether this is the pool that was [recorded][#recordPool] last.
  public boolean hasServed(Path pool) throws IOException {
    var directory = directory();
    if (directory.isEmpty()) {
      return false;
    }
    try (var trusted = TrustedDirectory.open(directory.get())) {
      return trusted.exists(poolRecordName())
          && JsonRecordMapper.fromTree(
                  Json.read(trusted.readOwnedByCaller(poolRecordName(), MAX_BYTES)),
                  ServedPoolRecord.class)
              .directory()
              .equals(pool.toAbsolutePath().normalize().toString());
    }
  }

  /// Returns the last valid configuration; empty if none is known, or its storage no longer exists.
  public Optional<Configuration> find() {
    return parse(this::readCopy).or(() -> parse(this::readHistory)).filter(this::isInUse);
  }

  /// Returns what a server needs in order to serve its pool. Without a copy, that is the `server`
  /// section of the files if it is valid, so that volumes do not wait for the state database. The
  /// result may therefore lack all systems and policies, and no agent may run with it.
  public Optional<Configuration> findServerSettings() {
    return parse(this::readCopy).filter(this::isInUse).or(this::readServerSection).or(this::find);
  }

  private Optional<Configuration> readServerSection() {
    try {
      return new ConfigurationReader().readServerSettings(new ConfigurationDirectory(file).read())
              instanceof ConfigParseResult.Valid(var partial)
          ? Optional.of(partial).filter(it -> it.server().pool().isPresent() && isInUse(it))
          : Optional.empty();
    } catch (IOException _) {
      return Optional.empty(); // the caller reports why the files are unusable
    }
  }

  private void write(String name, Object value) throws IOException {
    var directory = directory();
    if (directory.isEmpty()) {
      return;
    }
    var content = Json.writeString(value).getBytes(StandardCharsets.UTF_8);
    try (var trusted = TrustedDirectory.open(directory.get())) {
      if (!trusted.exists(name)
          || !Arrays.equals(trusted.readOwnedByCaller(name, MAX_BYTES), content)) {
        trusted.write(name, content, TrustedDirectory.PRIVATE);
        trusted.flush();
      }
    } catch (IOException e) {
      throw new IOException(
          "cannot keep a copy of %s in %s: %s"
              .formatted(file, directory.get(), ComponentSupervisor.reasonOf(e)),
          e);
    }
  }

  /// Creates the directory for copies in the user's cache; empty if no cache is writable.
  public static Optional<Path> createCacheDirectory(Function<String, Optional<String>> variables) {
    return CacheDirectory.of(variables, "configurations").create();
  }

  private interface SourceReader {
    Optional<List<ConfigSourceFile>> read() throws IOException;
  }

  private Optional<Configuration> parse(SourceReader reader) {
    try {
      var sources = reader.read();
      return sources.isEmpty()
          ? Optional.empty()
          : Optional.of(new ConfigurationFile(file).parse(sources.get()).withFile(file));
    } catch (IOException | RuntimeException e) {
      // The caller reports why the files are unusable, which is what to fix.
      LOG.log(System.Logger.Level.DEBUG, "found no earlier version of " + file, e);
      return Optional.empty();
    }
  }

  private Optional<List<ConfigSourceFile>> readCopy() throws IOException {
    var directory = directory();
    if (directory.isEmpty()) {
      return Optional.empty();
    }
    try (var trusted = TrustedDirectory.open(directory.get())) {
      return Optional.of(
          JsonRecordMapper.listFromTree(
              Json.read(trusted.readOwnedByCaller(name(), MAX_BYTES)), ConfigSourceFile.class));
    }
  }

  private Optional<List<ConfigSourceFile>> readHistory() throws IOException {
    var reader = new ConfigurationReader();
    if (!(reader.readStateLocation(new ConfigurationDirectory(file).read())
        instanceof ConfigParseResult.Valid(var location))) {
      return Optional.empty();
    }
    // The default state is that of the default file; this one may have lost its 'state' key.
    if (!file.equals(environment.defaultConfiguration())
        && location.state().equals(new ConfigurationFile(file).parse(List.of()).state())) {
      return Optional.empty();
    }
    try (var database =
        StateDatabase.openReadOnly(
            location.stateLocation(new SecretReader(environment.environment())))) {
      return ConfigurationHistory.view(database).latestSources();
    }
  }

  /// An old configuration must not create a pool, or manage the original of a copied one.
  private boolean isInUse(Configuration configuration) {
    return isInPool
        ? PoolConfigFiles.pools(configuration).contains(file.getParent())
        : configuration
            .server()
            .pool()
            .map(pool -> StorageDirectories.containsPool(pool.directory()))
            .orElseGet(() -> Files.isDirectory(configuration.state()));
  }

  private Optional<Path> directory() {
    return isInPool
        ? Optional.of(file.resolveSibling(PoolConfigFiles.STATE))
        : createCacheDirectory(environment.environment());
  }

  private String poolRecordName() {
    return "pool-of-" + name();
  }

  private String name() {
    return (isInPool
            ? "last-valid-configuration"
            : UUID.nameUUIDFromBytes(file.toString().getBytes(StandardCharsets.UTF_8)))
        + ".json";
  }
}
