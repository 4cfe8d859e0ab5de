package io.lumeo.simulation;

import io.lumeo.cluster.datanode.MarkerStore;

/// A datanode's history marker, which survives its simulated restarts.
final class MemoryMarkerStore implements MarkerStore {
  private long marker;

  @Override
  public long marker() {
    return marker;
  }

  @Override
  public void raise(long next) {
    marker = Math.max(marker, next);
  }
}
