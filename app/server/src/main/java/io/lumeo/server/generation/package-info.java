/// Keeps an older copy of a pool from the clients that wait for the pool itself. See
/// `docs/design/generations.md`.
///
/// Start with [PoolRevertGuard].
package io.lumeo.server.generation;
