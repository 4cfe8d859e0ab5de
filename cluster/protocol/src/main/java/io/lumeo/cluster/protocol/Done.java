package io.lumeo.cluster.protocol;

/// The reply that says only that a request succeeded.
public record Done() {
  public static final Done DONE = new Done();
}
