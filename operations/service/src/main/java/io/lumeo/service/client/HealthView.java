package io.lumeo.service.client;

import io.lumeo.thin.PoolMode;
import org.jspecify.annotations.Nullable;

/// The server's health. It needs no authentication, so it reveals little.
///
/// @param status `ok`, or `degraded` if the pool or a component is not fully functional
/// @param instance identifies the server process, so that a client can match it to `server.json`
/// @param mode the pool's mode, or null if no pool is served
public record HealthView(String status, String version, String instance, @Nullable PoolMode mode) {
  public static final String OK = "ok";
}
