package io.lumeo.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.io.InterruptedIOException;
import org.junit.jupiter.api.Test;

/// Tests the mapping of pool exceptions to the storage model's exceptions.
class IoFailuresTest {
  private static void check(IOException failure, Class<? extends StorageFailure> type) {
    var mapped = IoFailures.of("look", failure);
    assertThat(mapped).isInstanceOf(type).hasMessageStartingWith("could not look: ");
  }

  @Test
  void everyFailureHasItsPlaceInTheModel() {
    check(new StorageException.NotFound("x"), StorageFailure.NotFound.class);
    check(new StorageException.Busy("x"), StorageFailure.Busy.class);
    check(new StorageException.OutOfSpace("x"), StorageFailure.OutOfSpace.class);
    check(new StorageException.Unsupported("x"), StorageFailure.Unsupported.class);
    check(new StorageException.AlreadyExists("x"), StorageFailure.AlreadyExists.class);
    check(new StorageException.InvalidArgument("x"), StorageFailure.InvalidArgument.class);
    check(new StorageException.ReadOnly("x"), StorageFailure.ReadOnly.class);
    check(new StorageException.Damaged("x"), StorageFailure.Damaged.class);
    check(new StorageException.Failed("x"), StorageFailure.Unreachable.class);
    check(new InterruptedIOException("x"), StorageFailure.Cancelled.class);
    check(new IOException(), StorageFailure.CommandFailed.class);
  }
}
