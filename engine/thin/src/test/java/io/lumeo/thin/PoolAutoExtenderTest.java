package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.thin.metadata.PoolMetadata;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests the backoff after a failed auto-extension, with a manual clock.
class PoolAutoExtenderTest {
  /// Cancelling always comes too late: the action has begun and waits for the lock.
  private static final class UncancelableClock implements PoolClock {
    final List<Runnable> begun = new ArrayList<>();

    @Override
    public Instant now() {
      return Instant.EPOCH;
    }

    @Override
    public ScheduledTask schedule(Duration delay, Runnable action) {
      begun.add(action);
      return () -> {};
    }
  }

  private final UncancelableClock clock = new UncancelableClock();
  private int tries;

  private PoolAutoExtender failing() throws IOException {
    var metadata = new MemoryDevice(4 << 20);
    var data = new MemoryDevice(8L * BLOCK);
    ThinPool.format(metadata, data, BLOCK);
    var options = PoolOptions.DEFAULT.withAutoExtension(new AutoExtendConfig(BLOCK, 16L * BLOCK));
    var opened = PoolMetadata.open(metadata, options.metadataCacheBytes(), true);
    return new PoolAutoExtender(
        new PoolState(opened, metadata, data, options),
        clock,
        _ -> {
          tries++;
          throw new StorageException.OutOfSpace("the disk below is full");
        });
  }

  @Test
  void staleBackoffTimerDoesNotEndTheNextBackoff() throws IOException {
    var growth = failing();
    growth.extend();
    growth.resetBackoff();
    growth.extend();
    assertThat(tries).isEqualTo(2);

    clock.begun.getFirst().run();
    growth.extend();
    assertThat(tries).isEqualTo(2);

    clock.begun.getLast().run();
    growth.extend();
    assertThat(tries).isEqualTo(3);
  }
}
