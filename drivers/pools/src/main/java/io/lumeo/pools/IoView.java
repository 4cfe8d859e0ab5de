package io.lumeo.pools;

/// The read and write counters of an export since the server started. Two samples give a rate.
public record IoView(long readBytes, long writtenBytes, long readCount, long writeCount) {
  /// All counters zero.
  public static final IoView NONE = new IoView(0, 0, 0, 0);
}
