package io.lumeo.pools;

import io.lumeo.block.StorageException;
import java.io.Closeable;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;

/// A reference-counted connection to a pool. An unserved pool can be open only once, so concurrent
/// users share one connection and the last closes it.
///
/// When a server [asks][PoolHandoverRequest] for the pool, a thread of its own closes it, because
/// its users may be waiting for a prompt, a pipe or a repository. It waits only for running
/// changes. Any other call that overlaps it fails, so that a closed pool is never mistaken for a
/// damaged one.
///
/// Thread-safe.
final class SharedPoolConnection {
  private static final long POLL_MILLIS = 200;

  private final PoolConnector access;
  private volatile @Nullable PoolReference latest;

  /// Work on an open pool.
  @FunctionalInterface
  interface PoolTask<T> {
    T run(PoolHandle pool) throws IOException;
  }

  SharedPoolConnection(PoolConnector access) {
    this.access = access;
  }

  /// Opens the pool or shares the existing connection. The caller closes the result once.
  ///
  /// @throws io.lumeo.block.StorageException.Busy if another process has the pool open
  synchronized PoolReference acquire() throws IOException {
    var shared = latest;
    if (shared == null || shared.isHandedOver) {
      shared = new PoolReference(access.connect());
      latest = shared;
      if (access.yieldsToServer()) {
        Thread.ofPlatform().daemon().name("pool-handover").start(shared::awaitRequest);
      }
    }
    shared.users++;
    return shared;
  }

  /// Whether a server has taken the latest connection.
  boolean isHandedOver() {
    var shared = latest;
    return shared != null && shared.isHandedOver;
  }

  /// A counted reference to the open pool.
  final class PoolReference implements Closeable {
    private final PoolHandle pool;
    private final CountDownLatch unused = new CountDownLatch(1);

    /// Changes hold the read lock, and the handover the write lock.
    private final ReentrantReadWriteLock changes = new ReentrantReadWriteLock();

    private volatile boolean isHandedOver;
    private @Nullable IOException closeFailure; // guarded by the connection
    private int users; // guarded by the connection

    private PoolReference(PoolHandle pool) {
      this.pool = pool;
    }

    boolean isHandedOver() {
      return isHandedOver;
    }

    /// Runs work that can be repeated.
    ///
    /// @throws StorageException.Busy if a server took the pool before the work had ended
    <T> T call(PoolTask<T> work) throws IOException {
      requireNotHandedOver();
      T result;
      try {
        result = work.run(pool);
      } catch (IOException | RuntimeException e) {
        requireNotHandedOver();
        throw e;
      }
      requireNotHandedOver();
      return result;
    }

    /// Runs work that a handover must not interrupt.
    <T> T change(PoolTask<T> work) throws IOException {
      changes.readLock().lock();
      try {
        return call(work);
      } finally {
        changes.readLock().unlock();
      }
    }

    @Override
    public void close() throws IOException {
      synchronized (SharedPoolConnection.this) {
        if (--users == 0 && !isHandedOver) {
          latest = null;
          unused.countDown();
          pool.close();
        }
      }
    }

    private void requireNotHandedOver() throws StorageException {
      if (!isHandedOver) {
        return;
      }
      synchronized (SharedPoolConnection.this) {
        throw closeFailure != null
            ? StorageException.withContext("commit the pool for its server", closeFailure)
            : new StorageException.Busy(
                "a starting server has taken over the pool %s; run the command again"
                    .formatted(pool.volumes().files().metadata()));
      }
    }

    private void awaitRequest() {
      try {
        while (!unused.await(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
          if (PoolHandoverRequest.isPending(pool.volumes().files())) {
            changes.writeLock().lock();
            try {
              handOver();
              return;
            } finally {
              changes.writeLock().unlock();
            }
          }
        }
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }

    private void handOver() {
      synchronized (SharedPoolConnection.this) {
        if (users > 0) {
          isHandedOver = true;
          try {
            pool.close();
          } catch (IOException e) {
            closeFailure = e;
          }
        }
      }
    }
  }
}
