package io.lumeo.nbd;

import io.lumeo.block.holder.VolumeHolders;
import java.io.IOException;
import java.util.Map;

/// The durable [VolumeHolders] of a server's volumes, by UUID. Thread-safe.
public interface NbdHolderStore {
  /// The store does not answer now, as during an election.
  final class StoreUnavailableException extends IOException {
    private static final long serialVersionUID = 1;

    public StoreUnavailableException(Throwable cause) {
      super("cannot check the volume's holders: " + cause.getMessage(), cause);
    }
  }

  /// The node name of this server if it is a gateway, and otherwise an empty string.
  String gateway();

  /// The records that have entries.
  Map<String, VolumeHolders> list() throws IOException;

  /// The current record; an empty one if the volume is gone.
  VolumeHolders read(String uuid) throws IOException;

  /// Replaces a record, or returns false if it is no longer `expected`.
  ///
  /// @param forced whether a holder is removed against its will. Then no server accepts its
  ///   requests once this returns
  /// @throws IOException if the change fails, or its outcome is unknown
  boolean replace(String uuid, VolumeHolders expected, VolumeHolders next, boolean forced)
      throws IOException;
}
