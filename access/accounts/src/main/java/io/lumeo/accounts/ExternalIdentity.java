package io.lumeo.accounts;

import org.jspecify.annotations.Nullable;

/// Somebody for whom a provider vouches.
///
/// @param provider its address
/// @param subject by which it knows this person for good, whatever it is called
/// @param name what it calls this person now
/// @param role that the person's groups have here, or null when none has
public record ExternalIdentity(String provider, String subject, String name, @Nullable Role role) {}
