/// The storage model of systems, pools and volumes, and the interface that drivers implement.
///
/// Start with [StorageSystem] and [Inventory]. See `docs/design/drivers.md`.
package io.lumeo.storage;
