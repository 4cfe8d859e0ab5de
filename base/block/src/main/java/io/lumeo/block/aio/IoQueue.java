package io.lumeo.block.aio;

import java.lang.foreign.MemorySegment;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;

/// Takes the requests of devices, and later runs their completions and other short tasks. Requests
/// complete in any order. Thread-safe.
public interface IoQueue extends Executor {
  /// What a request does.
  enum Direction {
    READ,
    WRITE
  }

  /// Starts a transfer on a descriptor with `O_DIRECT`, which must stay open until it completes.
  ///
  /// @param pages native, and aligned like the offset
  /// @param done receives the byte count or `-errno`; `-EAGAIN` if nothing was started
  void submit(
      Direction direction, int descriptor, long offset, MemorySegment pages, LongConsumer done);
}
