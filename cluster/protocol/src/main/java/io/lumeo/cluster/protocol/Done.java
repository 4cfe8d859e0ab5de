package io.lumeo.cluster.protocol;

/// An empty reply that acknowledges a successful request.
public record Done() {
  public static final Done DONE = new Done();
}
