package io.lumeo.accounts.oidc;

import org.jspecify.annotations.Nullable;

/// The parameters of the provider's redirect to this server.
///
/// @param state the echoed `state` parameter
/// @param code the authorization code, or null
/// @param error the OAuth error code, or null
public record OidcCallback(String state, @Nullable String code, @Nullable String error) {
  /// Formats the callback without its code, since records may be logged.
  @Override
  public String toString() {
    return "OidcCallback[%s]".formatted(error == null ? "with a code" : "without a code");
  }
}
