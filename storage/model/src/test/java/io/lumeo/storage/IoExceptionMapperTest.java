package io.lumeo.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.io.InterruptedIOException;
import org.junit.jupiter.api.Test;

/// Tests the mapping of pool exceptions to the storage model's exceptions.
class IoExceptionMapperTest {
  private static void check(IOException failure, Class<? extends StorageSystemException> type) {
    var mapped = IoExceptionMapper.map("look", failure);
    assertThat(mapped).isInstanceOf(type).hasMessageStartingWith("could not look: ");
  }

  @Test
  void mapsEveryExceptionType() {
    check(new StorageException.NotFound("x"), StorageSystemException.NotFound.class);
    check(new StorageException.Busy("x"), StorageSystemException.Busy.class);
    check(new StorageException.OutOfSpace("x"), StorageSystemException.OutOfSpace.class);
    check(new StorageException.Unsupported("x"), StorageSystemException.Unsupported.class);
    check(new StorageException.AlreadyExists("x"), StorageSystemException.AlreadyExists.class);
    check(new StorageException.InvalidArgument("x"), StorageSystemException.InvalidArgument.class);
    check(new StorageException.ReadOnly("x"), StorageSystemException.ReadOnly.class);
    check(new StorageException.Damaged("x"), StorageSystemException.Damaged.class);
    check(new StorageException.Failed("x"), StorageSystemException.Unreachable.class);
    check(new InterruptedIOException("x"), StorageSystemException.Cancelled.class);
    check(new IOException(), StorageSystemException.CommandFailed.class);
  }
}
