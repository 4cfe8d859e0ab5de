package io.lumeo.nbd;

import java.io.IOException;
import java.util.List;

/// The durable list of the remote attachments of one open export, and its lease if several servers
/// share it. Thread-safe.
public interface NbdAttachmentStore {
  /// Which clients of another server must give up the lease.
  enum Takeover {
    /// Only read-only attachments.
    FROM_READ_ONLY,
    /// Those that have not written. Writers get a few seconds to disconnect.
    FROM_READERS,
    /// Also writers that have flushed and are idle, like the source of a live migration.
    FROM_IDLE_WRITERS
  }

  /// The attachments, each in the form of [NbdAttachmentId]. Needs no network or disk access.
  ///
  /// @throws IOException if the volume is gone
  List<String> attachments() throws IOException;

  /// Changes the list durably. Adding a writable attachment requires [#acquireLease].
  ///
  /// @throws IOException if the list cannot be stored
  void update(List<String> added, List<String> removed) throws IOException;

  /// Makes this the only server that can write the volume.
  ///
  /// @throws IOException if another server keeps it
  default void acquireLease(Takeover takeover) throws IOException {}

  /// Whether the lease has passed to another server.
  ///
  /// @throws IOException if interrupted
  default boolean hasLostLease() throws IOException {
    return false;
  }

  /// Refuses to hand the lease over until the export is closed.
  ///
  /// @param reason the error message for other servers
  default void keepLease(String reason) {}

  /// Whether completed writes survive a power failure of this server without a flush.
  default boolean isReplicated() {
    return false;
  }
}
