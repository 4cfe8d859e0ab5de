package io.lumeo.server;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedFolder;
import io.lumeo.cli.operations.PoolConfiguration;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationFolder;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.ReadResult;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/// What looks after the pool of a folder is told by a file in that folder. The first `lumeo up`
/// writes it; from then on it is its owner's.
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

  /// What it says. It is written first if there is none, and follows its folder when that was moved
  /// or copied.
  ///
  /// @throws StorageException.InvalidArgument if it has mistakes, or is not about this folder
  /// @throws StorageException.Denied if another user could have written it, or the state
  Configuration read() throws IOException {
    try (var trusted = TrustedFolder.open(folder)) {
      trusted.makeFolder(PoolConfiguration.STATE, "rwx------");
      if (trusted.isShared()) {
        trusted.makeFolder(PoolConfiguration.MORE, "rwxr-xr-x"); // or another user could, later
      }
      PoolConfiguration.requireOwn(trusted);
      return read(trusted);
    }
  }

  private Configuration read(TrustedFolder trusted) throws IOException {
    if (!trusted.has(NAME) || trusted.check(NAME).size() == 0) {
      write(trusted, text());
    }
    var configuration = valid();
    if (PoolConfiguration.follow(trusted, folder, configuration)) {
      configuration = valid();
    }
    if (!PoolConfiguration.pools(configuration).contains(folder)) {
      throw new StorageException.InvalidArgument(
          "%s does not name this folder among its hosts, as if it had come from elsewhere; mend it, or move it away and a new one is written"
              .formatted(file()));
    }
    return configuration;
  }

  private Configuration valid() throws IOException {
    return switch (new ConfigurationReader().read(new ConfigurationFolder(file()).read())) {
      case ReadResult.Valid(var valid) -> valid;
      case ReadResult.Refused(var mistakes) ->
          throw new StorageException.InvalidArgument(
              "%s; 'lumeo config check --config %s' shows all of %d"
                  .formatted(mistakes.getFirst(), file(), mistakes.size()));
    };
  }

  /// It is there whole or not at all, whatever ends this process.
  private static void write(TrustedFolder trusted, String text) throws IOException {
    trusted.write(NAME, text.getBytes(StandardCharsets.UTF_8), TrustedFolder.READABLE);
  }

  private String text() {
    return """
    # What looks after this pool while 'lumeo up' serves it: it measures, looks ahead, tells what is
    # wrong, and does what the policies below want. This file was written once and is yours.
    #
    #   lumeo config check --config %1$s     says whether it is right
    #   lumeo config apply --config %1$s     puts it in force
    state: %2$s
    audit:
      file: %3$s

    hosts:
      - name: local
        kind: pool
        folder: %4$s

    # Snapshots by themselves: take away the # to have one each hour, kept for a day, and one a day for
    # a week.
    #policies:
    #  - id: hourly
    #    volumes: [{name: "*"}]
    #    schedule: "@hourly"
    #    retention: {hourly: 24, daily: 7, weekly: 0, monthly: 0}

    # The server has the metrics at /metrics; a port of their own is not needed.
    metrics:
      port: 0
    """
        .formatted(
            file(),
            quoted(folder.resolve("state")),
            quoted(folder.resolve("state/audit.jsonl")),
            quoted(folder));
  }

  /// A folder may be called anything.
  private static String quoted(Path path) {
    return "'" + PoolConfiguration.escaped(path) + "'";
  }
}
