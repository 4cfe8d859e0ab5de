package io.lumeo.rest;

import io.lumeo.accounts.Role;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// The current session: the caller and the server.
///
/// @param csrf what changes must show in `X-CSRF-Token`; empty for who shows a token
/// @param instance names this run of the server
/// @param expiresAt when the session ends, or null for who shows a token
public record SessionView(
    String user,
    Role role,
    String csrf,
    String version,
    String instance,
    @Nullable Instant expiresAt) {}
