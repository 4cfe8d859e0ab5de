/// Moves a pool to another directory. See `docs/design/pool-move.md`.
///
/// Start with [PoolMoveService].
package io.lumeo.service.move;
