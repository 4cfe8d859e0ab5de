package io.lumeo.rest;

/// A started OpenID log-in.
///
/// @param address where the browser goes on
public record ProviderStart(String address) {}
