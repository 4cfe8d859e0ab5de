package io.lumeo.accounts;

import io.lumeo.http.UserRole;
import org.jspecify.annotations.Nullable;

/// An identity from an OpenID provider, with its local role.
///
/// @param provider the issuer URL
/// @param subject the provider's permanent id for the user
/// @param name the current user name at the provider
/// @param role the role mapped from the user's groups, or null if none
public record ExternalIdentity(
    String provider, String subject, String name, @Nullable UserRole role) {}
