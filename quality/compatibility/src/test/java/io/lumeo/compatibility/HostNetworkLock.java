package io.lumeo.compatibility;

/// A lock on this host's network interfaces, for tests that run beside each other. When an address
/// comes or goes, Chromium drops its requests with `ERR_NETWORK_CHANGED`, also those to loopback.
public final class HostNetworkLock {
  private HostNetworkLock() {}

  /// Runs what changes the interfaces, or needs them unchanged, once no other test does.
  public static synchronized void exclusively(Runnable work) {
    work.run();
  }
}
