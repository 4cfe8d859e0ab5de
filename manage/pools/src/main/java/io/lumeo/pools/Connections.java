package io.lumeo.pools;

import io.lumeo.storage.StorageFailure;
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
  private @Nullable VolumeService shared;
  private int users;

  Connections(PoolAccess access) {
    this.access = access;
  }

  /// Does something with the pool, which is reached for it and let go of.
  ///
  /// @throws io.lumeo.block.StorageException.Busy if somebody else has the pool open
  <T> T with(PoolSystem.Work<T> work) throws StorageFailure, IOException {
    try (var use = open()) {
      return work.with(use.pool());
    }
  }

  /// The pool for whoever needs it for longer.
  ///
  /// @throws io.lumeo.block.StorageException.Busy if somebody else has the pool open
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

  /// One use of the pool.
  final class Use implements Closeable {
    private final VolumeService pool;

    private Use(VolumeService pool) {
      this.pool = pool;
    }

    VolumeService pool() {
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
