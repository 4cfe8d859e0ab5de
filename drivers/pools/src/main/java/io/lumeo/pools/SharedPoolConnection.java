package io.lumeo.pools;

import java.io.Closeable;
import java.io.IOException;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// A reference-counted connection to a pool. An unserved pool can be open only once, so concurrent
/// users share one connection and the last closes it.
///
/// Thread-safe.
final class SharedPoolConnection {
  private final PoolConnector access;
  private final ReentrantLock lock = new ReentrantLock();
  private @Nullable PoolHandle shared;
  private int users;

  SharedPoolConnection(PoolConnector access) {
    this.access = access;
  }

  /// Opens the pool or shares the existing connection.
  ///
  /// @throws io.lumeo.block.StorageException.Busy if another process has the pool open
  PoolReference acquire() throws IOException {
    lock.lock();
    try {
      var pool = shared == null ? access.connect() : shared;
      shared = pool;
      users++;
      return new PoolReference(pool);
    } finally {
      lock.unlock();
    }
  }

  /// A counted reference to the open pool.
  final class PoolReference implements Closeable {
    private final PoolHandle pool;

    private PoolReference(PoolHandle pool) {
      this.pool = pool;
    }

    PoolHandle pool() {
      return pool;
    }

    /// To be called once.
    @Override
    public void close() throws IOException {
      lock.lock();
      try {
        users--;
        if (users == 0) {
          shared = null;
          pool.close();
        }
      } finally {
        lock.unlock();
      }
    }
  }
}
