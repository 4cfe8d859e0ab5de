package io.lumeo.rest;

import org.jspecify.annotations.Nullable;

/// An OpenID provider that users can log in with.
///
/// @param name of the provider, as people know it; null when there is none
public record ProviderView(@Nullable String name) {}
