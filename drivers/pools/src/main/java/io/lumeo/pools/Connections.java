package io.lumeo.pools;

import java.io.Closeable;
import java.io.IOException;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// A reference-counted connection to a pool. An unserved pool can be open only once, so concurrent
/// users share one connection and the last closes it.
///
/// Safe for use by several threads.
final class Connections {
  private final PoolAccess access;
  private final ReentrantLock lock = new ReentrantLock();
  private @Nullable OpenPool shared;
  private int users;

  Connections(PoolAccess access) {
    this.access = access;
  }

  /// Opens the pool or shares the existing connection.
  ///
  /// @throws io.lumeo.block.StorageException.Busy if another process has the pool open
  Use open() throws IOException {
    lock.lock();
    try {
      var pool = shared == null ? access.connect() : shared;
      shared = pool;
      users++;
      return new Use(pool);
    } finally {
      lock.unlock();
    }
  }

  /// A counted reference to the open pool.
  final class Use implements Closeable {
    private final OpenPool pool;

    private Use(OpenPool pool) {
      this.pool = pool;
    }

    OpenPool pool() {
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
