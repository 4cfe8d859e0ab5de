package io.lumeo.testing.rig;

/// A lock on this host's network interfaces for concurrent tests. When an address is added or
/// removed, Chromium fails its requests with `ERR_NETWORK_CHANGED`, even on loopback.
public final class HostNetworkLock {
  private HostNetworkLock() {}

  /// Runs work that changes the interfaces, or needs them stable, under the lock.
  public static synchronized void exclusively(Runnable work) {
    work.run();
  }
}
