package io.lumeo.host.share;

import java.io.IOException;

/// A program of this host that publishes one part of a share. Every method can be repeated after a
/// crash. The caller serializes the calls.
interface ShareServer {
  /// Publishes a share, or updates it.
  ///
  /// @throws IOException if clients cannot use it; any wider access that they had has ended
  void publish(VolumeShare share) throws IOException;

  /// Ends the share with this [key][VolumeShare#key], if there is one, and disconnects its clients.
  void withdraw(String key) throws IOException;

  /// Whether a published share has lost a process that only [#publish] restarts.
  default boolean hasStopped(String key) throws IOException {
    return false;
  }
}
