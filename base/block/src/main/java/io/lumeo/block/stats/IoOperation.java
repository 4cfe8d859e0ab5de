package io.lumeo.block.stats;

/// The kinds of request whose latency is measured.
public enum IoOperation {
  READ,
  WRITE,
  FLUSH
}
