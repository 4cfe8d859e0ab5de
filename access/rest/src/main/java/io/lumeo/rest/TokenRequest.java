package io.lumeo.rest;

import io.lumeo.accounts.Role;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A new API token.
///
/// @param name which program will have it
/// @param scopes the paths that it is for, without `/api/v1/`, each with all that lies below it;
///   all that the role may if there are none
/// @param expiresAt when it ends, or null when it shall not
public record TokenRequest(
    String name, Role role, List<String> scopes, @Nullable Instant expiresAt) {}
