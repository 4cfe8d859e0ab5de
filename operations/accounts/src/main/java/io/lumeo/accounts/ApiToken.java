package io.lumeo.accounts;

import io.lumeo.http.TokenScope;
import io.lumeo.http.UserRole;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An API token. Its secret is shown once and never stored.
///
/// @param id used to revoke it
/// @param name identifies the program that uses it
/// @param scopes the resources it may access; empty for all that its role allows
/// @param createdBy its creator, whose removal does not revoke it; empty if unknown
/// @param expiresAt the expiry time, or null for none
/// @param lastUsedAt the time of last use, to the minute, or null
public record ApiToken(
    String id,
    String name,
    UserRole role,
    List<TokenScope> scopes,
    Instant createdAt,
    String createdBy,
    @Nullable Instant expiresAt,
    @Nullable Instant lastUsedAt) {}
