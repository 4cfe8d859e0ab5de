package io.lumeo.thin;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A message to the kernel's `thin-pool` target, as sent by `dmsetup message`.
public sealed interface PoolMessage {
  record CreateThin(ThinId id) implements PoolMessage {}

  record CreateSnapshot(ThinId id, ThinId origin) implements PoolMessage {}

  record Delete(ThinId id) implements PoolMessage {}

  /// Both ids are unsigned 64-bit numbers, as in the kernel.
  record SetTransactionId(long current, long next) implements PoolMessage {}

  record ReserveMetadataSnapshot() implements PoolMessage {}

  record ReleaseMetadataSnapshot() implements PoolMessage {}

  /// Parses a message.
  ///
  /// @throws StorageException.InvalidArgument if the message is unknown or has invalid arguments
  static PoolMessage parse(String message) throws StorageException {
    var words = List.of(message.strip().split("\\s+"));
    return switch (words.getFirst()) {
      case "create_thin" -> new CreateThin(id(words, 1, 1));
      case "create_snap" -> new CreateSnapshot(id(words, 1, 2), id(words, 2, 2));
      case "delete" -> new Delete(id(words, 1, 1));
      case "set_transaction_id" ->
          new SetTransactionId(unsigned(words, 1, 2), unsigned(words, 2, 2));
      case "reserve_metadata_snap" -> {
        checkCount(words, 0);
        yield new ReserveMetadataSnapshot();
      }
      case "release_metadata_snap" -> {
        checkCount(words, 0);
        yield new ReleaseMetadataSnapshot();
      }
      default ->
          throw new StorageException.InvalidArgument(
              ("unknown pool message '%s': expected create_thin, create_snap, delete,"
                  + " set_transaction_id, reserve_metadata_snap or release_metadata_snap")
                  .formatted(words.getFirst()));
    };
  }

  /// Executes the message. Durable after the next commit.
  ///
  /// @throws IOException if the pool rejects the operation or an I/O error occurs
  default void applyTo(Pool pool) throws IOException {
    switch (this) {
      case CreateThin(var id) -> pool.createThin(id);
      case CreateSnapshot(var id, var origin) -> pool.createSnapshot(id, origin);
      case Delete(var id) -> pool.delete(id);
      case SetTransactionId(var current, var next) -> pool.setTransactionId(current, next);
      case ReserveMetadataSnapshot() -> pool.reserveMetadataSnapshot();
      case ReleaseMetadataSnapshot() -> pool.releaseMetadataSnapshot();
    }
  }

  private static ThinId id(List<String> words, int index, int count) throws StorageException {
    return ThinId.of(number(words, index, count));
  }

  private static long number(List<String> words, int index, int count) throws StorageException {
    checkCount(words, count);
    try {
      long number = Long.parseLong(words.get(index));
      if (number >= 0) {
        return number;
      }
    } catch (NumberFormatException notANumber) {
      throw badNumber(words, index, notANumber);
    }
    throw badNumber(words, index, null);
  }

  private static long unsigned(List<String> words, int index, int count) throws StorageException {
    checkCount(words, count);
    try {
      return Long.parseUnsignedLong(words.get(index));
    } catch (NumberFormatException notANumber) {
      throw badNumber(words, index, notANumber);
    }
  }

  private static StorageException badNumber(
      List<String> words, int index, @Nullable Throwable cause) {
    var bad =
        new StorageException.InvalidArgument(
            "invalid argument '%s' in message %s: expected a non-negative integer"
                .formatted(words.get(index), words.getFirst()));
    if (cause != null) {
      bad.initCause(cause);
    }
    return bad;
  }

  private static void checkCount(List<String> words, int count) throws StorageException {
    if (words.size() != count + 1) {
      throw new StorageException.InvalidArgument(
          "message %s takes %d arguments, got %d"
              .formatted(words.getFirst(), count, words.size() - 1));
    }
  }
}
