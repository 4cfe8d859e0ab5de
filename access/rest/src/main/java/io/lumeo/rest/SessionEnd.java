package io.lumeo.rest;

import org.jspecify.annotations.Nullable;

/// The response to a log-out: what the client still has to do.
///
/// @param address where the browser goes on to log out at the provider too; null if it need not
public record SessionEnd(@Nullable String address) {}
