package io.lumeo.configuration.settings;

import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.configuration.syntax.ConfigScalarType;
import io.lumeo.configuration.syntax.ConfigValues;
import io.lumeo.configuration.syntax.InvalidConfigValueException;
import io.lumeo.state.PostgresAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The settings of a PostgreSQL state database.
///
/// @param password without one it is that of `PGPASSFILE` or `~/.pgpass`, if the server wants any
public record StateDatabaseSettings(PostgresAddress address, Optional<SecretSource> password) {
  public static final ConfigScalarType<PostgresAddress> ADDRESS =
      ConfigScalarType.text(
              "a URL such as postgresql://lumeo@db.example.com/lumeo",
              Map.of(
                  "pattern",
                  "^postgresql://([^:/@?#\\s]+@)?(\\[[0-9A-Fa-f:.]+\\]|[A-Za-z0-9.-]+)(:[0-9]{1,5})?"
                      + "/[^/?#\\s]+(\\?[^#\\s]+)?$"),
              StateDatabaseSettings::parse)
          .asConfidential(); // may contain a password

  /// Reads the database settings; empty if no database is configured. Its keys are at the top level
  /// of the file.
  public static Optional<StateDatabaseSettings> of(ConfigValues top) {
    return top.find("database", PostgresAddress.class)
        .map(address -> new StateDatabaseSettings(address, top.secret("databasePassword")));
  }

  public static void check(ConfigValues top) {
    if (!top.has("database")) {
      top.forbid(List.of("databasePassword", "databasePasswordFile"), "requires 'database'");
    }
  }

  private static PostgresAddress parse(String text) throws InvalidConfigValueException {
    try {
      return PostgresAddress.parse(text);
    } catch (IllegalArgumentException e) {
      throw new InvalidConfigValueException(String.valueOf(e.getMessage()));
    }
  }
}
