package io.lumeo.pools;

/// The read and write counters of an export since the server started. Two samples give a rate.
public record IoCountersView(long readBytes, long writtenBytes, long readCount, long writeCount) {
  /// All counters zero.
  public static final IoCountersView NONE = new IoCountersView(0, 0, 0, 0);
}
