package io.lumeo.cluster.protocol;

/// An empty reply that acknowledges a successful request.
public record Ack() {
  public static final Ack OK = new Ack();
}
