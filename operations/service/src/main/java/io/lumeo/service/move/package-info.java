/// Moves a pool to another directory. See `docs/design/pool-move.md`.
package io.lumeo.service.move;
