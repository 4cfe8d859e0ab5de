package io.lumeo.accounts.oidc;

import java.util.List;

/// A user's identity as reported by an OIDC provider.
///
/// @param subject the provider's permanent id for the user
/// @param name the current user name; unique only if the provider ensures it
/// @param groups the user's groups
/// @param token the ID token, sent back as a hint at logout
public record OidcIdentity(String subject, String name, List<String> groups, String token) {}
