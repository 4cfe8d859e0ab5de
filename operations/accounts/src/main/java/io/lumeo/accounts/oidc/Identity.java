package io.lumeo.accounts.oidc;

import java.util.List;

/// A user's identity from a provider.
///
/// @param subject by which the provider knows this person for good
/// @param name the current user name; unique only if the provider ensures it
/// @param groups the person is in
/// @param token the ID token, sent back as a hint at log-out
public record Identity(String subject, String name, List<String> groups, String token) {}
