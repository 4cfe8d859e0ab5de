package io.lumeo.cluster.datanode;

/// Durable storage for a datanode's [history
/// marker][io.lumeo.cluster.protocol.DatanodeRequest.CheckHistory]. Thread-safe.
public interface DatanodeRollbackMarkerStore {
  /// The highest marker so far, or 0. Never blocks.
  long marker();

  /// Stores a marker unless the present one is higher. May block.
  void raise(long marker);
}
