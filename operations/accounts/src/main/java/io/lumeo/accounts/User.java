package io.lumeo.accounts;

import io.lumeo.http.UserRole;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// A user account, authenticated by password or by an OpenID provider.
///
/// @param disabled whether login is blocked
/// @param provider the URL of its OpenID provider, or null for a user with a password
/// @param lastSeenAt the time of the last activity, or null
public record User(
    String name,
    UserRole role,
    boolean disabled,
    @Nullable String provider,
    Instant createdAt,
    @Nullable Instant lastSeenAt) {}
