package io.lumeo.cluster.node.rocksdb;

import io.lumeo.cluster.metadata.kv.KeyValueStore;
import io.lumeo.cluster.metadata.kv.MemoryKeyValueStore;

class MemoryKeyValueStoreTest extends KeyValueStoreContract {
  private final KeyValueStore store = new MemoryKeyValueStore();

  @Override
  KeyValueStore store() {
    return store;
  }
}
