package io.lumeo.accounts;

import io.lumeo.http.Role;
import io.lumeo.http.Scope;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An API token for programs. Its secret is shown once and never stored.
///
/// @param id used to revoke it
/// @param name which program has it
/// @param scopes the only resources it may see or change; empty for all that its role allows
/// @param createdBy its creator, whose removal does not revoke it; empty if unknown
/// @param expiresAt when it ends, or null when it does not
/// @param lastUsedAt when it was last shown, to the minute, or null
public record ApiToken(
    String id,
    String name,
    Role role,
    List<Scope> scopes,
    Instant createdAt,
    String createdBy,
    @Nullable Instant expiresAt,
    @Nullable Instant lastUsedAt) {}
