package io.lumeo.service.client;

import io.lumeo.thin.PoolMode;
import org.jspecify.annotations.Nullable;

/// The server's health. It is public, so it says little.
///
/// @param status `ok`, or `degraded` when the pool cannot do all it should
/// @param instance names this run of the server; a client knows by it that it speaks to the run
///   that wrote `server.json`
/// @param mode of the pool, or null when none is served
public record HealthView(String status, String version, String instance, @Nullable PoolMode mode) {
  public static final String OK = "ok";
}
