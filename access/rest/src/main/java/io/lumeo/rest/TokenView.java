package io.lumeo.rest;

import io.lumeo.accounts.ApiToken;
import io.lumeo.accounts.Role;
import io.lumeo.accounts.Scope;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An API token as REST shows it.
///
/// @param scopes the paths that it is for, each with all below it; all that the role may if there
///   are none
/// @param createdBy who made it: it goes on when they have left. Empty if that is not known
/// @param secret what to send after `Bearer`, told once, when it is made; null afterwards
public record TokenView(
    String id,
    String name,
    Role role,
    List<String> scopes,
    Instant createdAt,
    String createdBy,
    @Nullable Instant expiresAt,
    @Nullable Instant lastUsedAt,
    @Nullable String secret) {
  static TokenView of(ApiToken token, @Nullable String secret) {
    return new TokenView(
        token.id(),
        token.name(),
        token.role(),
        token.scopes().stream().map(Scope::path).toList(),
        token.createdAt(),
        token.createdBy(),
        token.expiresAt(),
        token.lastUsedAt(),
        secret);
  }

  /// Never the secret: records end up in logs.
  @Override
  public String toString() {
    return "TokenView[%s, %s]".formatted(id, name);
  }
}
