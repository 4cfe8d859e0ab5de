package io.lumeo.pools;

import io.lumeo.thin.PoolMode;

/// A pool's health.
///
/// @param well whether it can do all it should
public record Health(boolean well, PoolMode mode) {}
