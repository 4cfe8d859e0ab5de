package io.lumeo.block.linux;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Calls the real libfuse, which also prints its error.
class FuseDeviceIT {
  @Test
  void aFailedMountListsItsRequirements(@TempDir Path directory) {
    assertThatThrownBy(() -> FuseDevice.mount(directory.resolve("missing"), "ro"))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("package fuse3");
  }
}
