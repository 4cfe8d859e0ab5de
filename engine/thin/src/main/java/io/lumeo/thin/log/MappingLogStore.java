package io.lumeo.thin.log;

import io.lumeo.block.BlockDevice;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;

/// The file of a pool's mapping log, and the evidence that decides whether it may be replayed. See
/// `docs/design/mapping-log.md`. Thread-safe.
public interface MappingLogStore {
  /// The size of [#file] in a pool's directory: enough for 32,752 changes between two commits.
  int DEFAULT_BYTES = 1 << 20;

  /// The log. It has only zeroes in its first sector unless a pool is using it, or was killed.
  BlockDevice file();

  /// A value that is the same as long as the operating system keeps all unflushed writes to the
  /// log, the metadata and the data; empty if that is unknown.
  Optional<UUID> cacheId() throws IOException;

  /// A value that changes when any program writes to the metadata.
  long metadataVersion() throws IOException;

  /// Makes the writes of a killed process to all three files durable.
  ///
  /// @throws IOException if any of them may be lost, even if that process has seen the error
  void flushAll() throws IOException;
}
