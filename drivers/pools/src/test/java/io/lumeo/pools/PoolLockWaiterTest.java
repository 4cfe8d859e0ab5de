package io.lumeo.pools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PoolLockWaiterTest {
  @Test
  void waitsForABrieflyLockedPool(@TempDir Path directory) throws IOException {
    var files = PoolFiles.in(directory);
    var other =
        ThinVolumeManager.create(
            files,
            new ThinVolumeManager.FormatOptions(64 << 10, 16 << 20, 2 << 20, PoolOptions.DEFAULT));
    var tries = new AtomicInteger();

    var opened =
        PoolLockWaiter.await(() -> {
          if (tries.incrementAndGet() == 3) {
            other.close();
          }
          return ThinVolumeManager.open(files, null);
        });

    opened.close();
    assertThat(tries).hasValue(3);
  }

  @Test
  void interruptReportsTheLockHolderImmediately() {
    Thread.currentThread().interrupt();
    try {
      assertThatThrownBy(() ->
              PoolLockWaiter.await(() -> {
                throw new StorageException.Busy("in use by another");
              }))
          .hasMessage("in use by another");
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }
  }
}
