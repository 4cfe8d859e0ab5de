package io.lumeo.configuration;

import io.lumeo.state.PostgresAddress;
import java.util.Optional;

/// The settings of a PostgreSQL state database.
///
/// @param password without one it is that of `PGPASSFILE` or `~/.pgpass`, if the server wants any
public record DatabaseSettings(PostgresAddress address, Optional<SecretSource> password) {}
