/// A master's file namespace in RocksDB.
///
/// Start with [RocksDbStateMachine].
package io.lumeo.cluster.node.rocksdb;
