package io.lumeo.testing.rig;

import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/// A lock on this host's network interfaces for concurrent tests. When an address is added or
/// removed, Chromium fails its requests with `ERR_NETWORK_CHANGED`, even on loopback.
public final class HostNetworkLock {
  private static final ReadWriteLock LOCK = new ReentrantReadWriteLock();

  private HostNetworkLock() {}

  /// Runs work that changes the interfaces.
  static void exclusively(Runnable work) {
    run(LOCK.writeLock(), work);
  }

  /// Runs work that needs the interfaces to stay as they are.
  public static void shared(Runnable work) {
    run(LOCK.readLock(), work);
  }

  private static void run(Lock lock, Runnable work) {
    lock.lock();
    try {
      work.run();
    } finally {
      lock.unlock();
    }
  }
}
