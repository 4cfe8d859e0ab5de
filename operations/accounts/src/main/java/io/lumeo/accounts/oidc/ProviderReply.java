package io.lumeo.accounts.oidc;

import org.jspecify.annotations.Nullable;

/// The parameters of a provider's redirect back.
///
/// @param state that it was sent there with
/// @param code the authorization code, or null
/// @param error why there is no code, in the protocol's words, or null
public record ProviderReply(String state, @Nullable String code, @Nullable String error) {
  /// Never the code: records end up in logs.
  @Override
  public String toString() {
    return "ProviderReply[%s]".formatted(error == null ? "with a code" : "without a code");
  }
}
