/// A master's file namespace in RocksDB.
package io.lumeo.cluster.node.rocksdb;
