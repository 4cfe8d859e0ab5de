package io.lumeo.server;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.configuration.Configuration;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.config.PoolConfigFiles;
import java.io.IOException;
import java.nio.file.Path;

/// The configuration file in a pool's directory. The first `lumeo up` writes it; after that it is
/// the owner's to edit.
final class PoolDirectoryConfig {
  static final String NAME = PoolConfigFiles.FILE;

  private final Path directory;

  /// @param directory that is served
  PoolDirectoryConfig(Path directory) {
    this.directory = directory.toAbsolutePath().normalize();
  }

  Path file() {
    return directory.resolve(NAME);
  }

  /// Reads the file. It is created if missing, and updated if its directory was moved or copied.
  ///
  /// @throws StorageException.InvalidArgument if it is invalid, or does not list this directory
  /// @throws StorageException.Denied if another user could have written it or the state
  Configuration read() throws IOException {
    PoolConfigFiles.prepare(directory);
    try (var trusted = TrustedDirectory.open(directory)) {
      return read(trusted);
    }
  }

  private Configuration read(TrustedDirectory trusted) throws IOException {
    var configuration = new ConfigurationFile(file()).read();
    if (PoolConfigFiles.relocate(trusted, directory, configuration)) {
      configuration = new ConfigurationFile(file()).read();
    }
    if (!PoolConfigFiles.pools(configuration).contains(directory)) {
      throw new StorageException.InvalidArgument(
          ("%s does not list this directory under 'hosts'; fix the file, or remove it to"
                  + " have a new file generated")
              .formatted(file()));
    }
    return configuration;
  }
}
