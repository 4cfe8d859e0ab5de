package io.lumeo.cluster.datanode;

/// A datanode's history marker, which survives its simulated restarts.
public final class MemoryMarkerStore implements DatanodeRollbackMarkerStore {
  private long marker;

  public MemoryMarkerStore() {}

  @Override
  public long marker() {
    return marker;
  }

  @Override
  public void raise(long next) {
    marker = Math.max(marker, next);
  }
}
