/// Stores the replicas of one disk in a thin pool, with a write-ahead log and checksums.
///
/// Start with [ExtentStore] and its implementation [JournaledExtentStore]. See
/// `docs/design/cluster-store.md`.
package io.lumeo.cluster.store;
