package io.lumeo.service.environment;

import io.lumeo.block.StorageException;
import io.lumeo.pools.PoolConnector;
import io.lumeo.pools.PoolHandle;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Selects the configuration, and the system of addresses that name none.
///
/// @param directory of a pool or cluster
/// @param configuration the main file; null for the default
/// @param host a configured name, `local`, or an ssh destination
/// @param sudo whether to run the host's commands through `sudo`
/// @param state the directory of plans and locks; null for the default
public record StorageSystemSelector(
    Optional<Path> directory,
    @Nullable Path configuration,
    Optional<String> host,
    boolean sudo,
    @Nullable Path state,
    PoolPaths paths) {
  /// Leaves everything to the environment.
  public static final StorageSystemSelector DEFAULT = of(null, null);

  public static StorageSystemSelector of(@Nullable Path directory, @Nullable Path configuration) {
    return new StorageSystemSelector(
        Optional.ofNullable(directory),
        configuration,
        Optional.empty(),
        false,
        null,
        PoolPaths.NONE);
  }

  public StorageSystemSelector withHost(@Nullable String name, boolean throughSudo) {
    return new StorageSystemSelector(
        directory, configuration, Optional.ofNullable(name), throughSudo, state, paths);
  }

  public StorageSystemSelector withFiles(@Nullable Path stateDirectory, PoolPaths pool) {
    return new StorageSystemSelector(directory, configuration, host, sudo, stateDirectory, pool);
  }

  /// The catalog of the pool that `--meta` and `--data` name.
  ///
  /// @throws StorageException if the paths are incomplete
  public Optional<Path> catalog() throws StorageException {
    return paths.isSpecified() ? Optional.of(paths.files().catalog()) : Optional.empty();
  }

  /// The directory of the pool that `--meta` and `--data` name, if its files are those of a pool's
  /// directory.
  public Optional<Path> directoryOfFiles() throws IOException {
    return new PoolLocation(paths).auditDirectory();
  }

  /// Returns a connector for the pool that `--meta` and `--data` name.
  ///
  /// @throws StorageException if the paths are incomplete
  public PoolConnector filesAccess() throws StorageException {
    var location = new PoolLocation(paths);
    var files = paths.files();
    return new PoolConnector() {
      @Override
      public PoolHandle connect() throws IOException {
        return location.runExclusively(() -> PoolHandle.open(files));
      }

      @Override
      public boolean yieldsToServer() {
        return true;
      }

      @Override
      public List<String> options() {
        return List.of(
            "--meta",
            files.metadata().toString(),
            "--data",
            files.data().toString(),
            "--catalog",
            files.catalog().toString());
      }
    };
  }

  /// Whether an option names the system.
  public boolean selectsSystem() {
    return directory.isPresent() || host.isPresent() || paths.isSpecified();
  }

  /// The options that make another command select the same system.
  public List<String> arguments() {
    var arguments = new ArrayList<>(hostArguments(""));
    if (directory.isPresent()) {
      arguments.addAll(List.of("--dir", directory.get().toString()));
    }
    arguments.addAll(paths.arguments());
    return List.copyOf(arguments);
  }

  /// The options by which another command finds the same host.
  ///
  /// @param system that was named in place of `--system`, or empty
  public List<String> hostArguments(String system) {
    return hostArguments(system, configuration);
  }

  /// The host options with a different configuration file, or none.
  public List<String> hostArguments(String system, @Nullable Path file) {
    var arguments = new ArrayList<String>();
    var name = system.isEmpty() ? host.orElse(null) : system;
    if (name != null) {
      arguments.addAll(List.of("--system", name));
    }
    if (sudo) {
      arguments.add("--sudo");
    }
    if (file != null) {
      arguments.addAll(List.of("--config", file.toString()));
    }
    if (state != null) {
      arguments.addAll(List.of("--state", state.toString()));
    }
    return List.copyOf(arguments);
  }
}
