package io.lumeo.s3.auth;

import io.lumeo.http.UserRole;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An [AccessKey] as commands and REST list it.
///
/// @param suspended whether a restore of the masters has suspended it
public record AccessKeyView(
    String name,
    String id,
    UserRole role,
    List<String> prefixes,
    Instant createdAt,
    @Nullable Instant expiresAt,
    boolean suspended) {}
