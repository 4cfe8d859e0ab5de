package io.lumeo.server;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedFolder;
import io.lumeo.configuration.Configuration;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.config.PoolConfiguration;
import java.io.IOException;
import java.nio.file.Path;

/// The configuration file in a pool's folder. The first `lumeo up` writes it; after that it is the
/// owner's to edit.
final class OwnConfiguration {
  static final String NAME = PoolConfiguration.FILE;

  private final Path folder;

  /// @param folder that is served
  OwnConfiguration(Path folder) {
    this.folder = folder.toAbsolutePath().normalize();
  }

  Path file() {
    return folder.resolve(NAME);
  }

  /// Its contents. It is written if missing, and updated if its folder was moved or copied.
  ///
  /// @throws StorageException.InvalidArgument if it has mistakes, or is not about this folder
  /// @throws StorageException.Denied if another user could have written it, or the state
  Configuration read() throws IOException {
    PoolConfiguration.prepare(folder);
    try (var trusted = TrustedFolder.open(folder)) {
      return read(trusted);
    }
  }

  private Configuration read(TrustedFolder trusted) throws IOException {
    var configuration = new ConfigurationFile(file()).read();
    if (PoolConfiguration.follow(trusted, folder, configuration)) {
      configuration = new ConfigurationFile(file()).read();
    }
    if (!PoolConfiguration.pools(configuration).contains(folder)) {
      throw new StorageException.InvalidArgument(
          "%s does not name this folder among its hosts, as if it had come from elsewhere; mend it, or move it away and a new one is written"
              .formatted(file()));
    }
    return configuration;
  }
}
