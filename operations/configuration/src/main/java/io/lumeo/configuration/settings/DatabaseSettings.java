package io.lumeo.configuration.settings;

import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.configuration.syntax.Scalar;
import io.lumeo.configuration.syntax.Values;
import io.lumeo.configuration.syntax.WrongValue;
import io.lumeo.state.PostgresAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The settings of a PostgreSQL state database.
///
/// @param password without one it is that of `PGPASSFILE` or `~/.pgpass`, if the server wants any
public record DatabaseSettings(PostgresAddress address, Optional<SecretSource> password) {
  public static final Scalar<PostgresAddress> ADDRESS =
      Scalar.text(
              "a URL such as postgresql://lumeo@db.example.com/lumeo",
              Map.of(
                  "pattern",
                  "^postgresql://([^:/@?#\\s]+@)?(\\[[0-9A-Fa-f:.]+\\]|[A-Za-z0-9.-]+)(:[0-9]{1,5})?"
                      + "/[^/?#\\s]+(\\?[^#\\s]+)?$"),
              DatabaseSettings::parse)
          .asConfidential(); // may contain a password

  /// Its keys are at the top level of the file.
  public static Optional<DatabaseSettings> of(Values top) {
    return top.find("database", PostgresAddress.class)
        .map(address -> new DatabaseSettings(address, top.secret("databasePassword")));
  }

  public static void check(Values top) {
    if (!top.has("database")) {
      top.forbid(
          List.of("databasePassword", "databasePasswordFile"),
          "requires 'database'");
    }
  }

  private static PostgresAddress parse(String text) throws WrongValue {
    try {
      return PostgresAddress.parse(text);
    } catch (IllegalArgumentException e) {
      throw new WrongValue(String.valueOf(e.getMessage()));
    }
  }
}
