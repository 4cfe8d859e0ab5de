package io.lumeo.accounts;

import io.lumeo.http.Role;
import org.jspecify.annotations.Nullable;

/// An identity from an OpenID provider.
///
/// @param provider its address
/// @param subject the provider's permanent id for the user
/// @param name what it calls this person now
/// @param role that the person's groups have here, or null when none has
public record ExternalIdentity(String provider, String subject, String name, @Nullable Role role) {}
