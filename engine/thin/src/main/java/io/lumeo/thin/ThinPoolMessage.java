package io.lumeo.thin;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A message to the kernel's `thin-pool` target, as sent by `dmsetup message`.
public sealed interface ThinPoolMessage {
  record CreateThin(ThinDeviceId id) implements ThinPoolMessage {}

  record CreateSnapshot(ThinDeviceId id, ThinDeviceId origin) implements ThinPoolMessage {}

  record Delete(ThinDeviceId id) implements ThinPoolMessage {}

  /// Both ids are unsigned 64-bit numbers, as in the kernel.
  record SetTransactionId(long current, long next) implements ThinPoolMessage {}

  record ReserveMetadataSnapshot() implements ThinPoolMessage {}

  record ReleaseMetadataSnapshot() implements ThinPoolMessage {}

  /// Parses a message.
  ///
  /// @throws StorageException.InvalidArgument if the message is unknown or has invalid arguments
  static ThinPoolMessage parse(String message) throws StorageException {
    var tokens = List.of(message.strip().split("\\s+"));
    return switch (tokens.getFirst()) {
      case "create_thin" -> new CreateThin(id(tokens, 1, 1));
      case "create_snap" -> new CreateSnapshot(id(tokens, 1, 2), id(tokens, 2, 2));
      case "delete" -> new Delete(id(tokens, 1, 1));
      case "set_transaction_id" ->
          new SetTransactionId(unsigned(tokens, 1, 2), unsigned(tokens, 2, 2));
      case "reserve_metadata_snap" -> {
        checkCount(tokens, 0);
        yield new ReserveMetadataSnapshot();
      }
      case "release_metadata_snap" -> {
        checkCount(tokens, 0);
        yield new ReleaseMetadataSnapshot();
      }
      default ->
          throw new StorageException.InvalidArgument(
              ("unknown pool message '%s': expected create_thin, create_snap, delete,"
                      + " set_transaction_id, reserve_metadata_snap or release_metadata_snap")
                  .formatted(tokens.getFirst()));
    };
  }

  /// Executes the message. Durable after the next commit.
  default void applyTo(ThinPool pool) throws IOException {
    switch (this) {
      case CreateThin(var id) -> pool.createThin(id);
      case CreateSnapshot(var id, var origin) -> pool.createSnapshot(id, origin);
      case Delete(var id) -> pool.delete(id);
      case SetTransactionId(var current, var next) -> pool.setTransactionId(current, next);
      case ReserveMetadataSnapshot() -> pool.reserveMetadataSnapshot();
      case ReleaseMetadataSnapshot() -> pool.releaseMetadataSnapshot();
    }
  }

  private static ThinDeviceId id(List<String> tokens, int index, int count)
      throws StorageException {
    return ThinDeviceId.of(number(tokens, index, count));
  }

  private static long number(List<String> tokens, int index, int count) throws StorageException {
    checkCount(tokens, count);
    try {
      long number = Long.parseLong(tokens.get(index));
      if (number >= 0) {
        return number;
      }
    } catch (NumberFormatException notANumber) {
      throw badNumber(tokens, index, notANumber);
    }
    throw badNumber(tokens, index, null);
  }

  private static long unsigned(List<String> tokens, int index, int count) throws StorageException {
    checkCount(tokens, count);
    try {
      return Long.parseUnsignedLong(tokens.get(index));
    } catch (NumberFormatException notANumber) {
      throw badNumber(tokens, index, notANumber);
    }
  }

  private static StorageException badNumber(
      List<String> tokens, int index, @Nullable Throwable cause) {
    var bad =
        new StorageException.InvalidArgument(
            "invalid argument '%s' in message %s: expected a non-negative integer"
                .formatted(tokens.get(index), tokens.getFirst()));
    if (cause != null) {
      bad.initCause(cause);
    }
    return bad;
  }

  private static void checkCount(List<String> tokens, int count) throws StorageException {
    if (tokens.size() != count + 1) {
      throw new StorageException.InvalidArgument(
          "message %s takes %d arguments, got %d"
              .formatted(tokens.getFirst(), count, tokens.size() - 1));
    }
  }
}
