/// The driver for Lumeo's own pools, which maps the thin engine to the storage model.
///
/// Start with [PoolStorageSystem]; [PoolPlanner] plans changes and [PoolStepRunner] applies them.
/// See `docs/design/pool-changes.md`.
package io.lumeo.pools;
