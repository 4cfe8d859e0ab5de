package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.repair.ThinPoolFixture;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests auto-extension and its backoff, with a manual clock.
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
        PoolAutoExtender.Target.DATA,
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

  private static final PoolOptions PERCENTAGES =
      PoolOptions.DEFAULT
          .withErrorIfNoSpace(true)
          .withAutoExtension(
              new AutoExtendConfig(
                  new AutoExtendConfig.Proportional(80, 20), AutoExtendConfig.UNLIMITED));

  @Test
  void thresholdAndStepFollowThePoolSize() throws IOException {
    try (var fixture = new ThinPoolFixture(20, PERCENTAGES)) {
      var device = fixture.create(0, 200);
      for (long block = 0; block < 200; block++) {
        device.write(block * BLOCK, MemorySegment.ofArray(new byte[] {1}));
        fixture.clock.advance(Duration.ZERO);
        assertThat(block * 100).isLessThan(fixture.pool().status().dataTotalBlocks() * 80);
      }
      assertThat(fixture.eventsOf(PoolEvent.DataExtended.class))
          .startsWith(new PoolEvent.DataExtended(20, 24))
          .endsWith(new PoolEvent.DataExtended(226, 272));
    }
  }

  /// The clock stands still, so no background extension helps.
  @Test
  void metadataGrowsForWritesAndForNewDevices() throws IOException {
    try (var fixture = new ThinPoolFixture(1 << 20, 20, BLOCK, PERCENTAGES)) {
      fixture.create(0, 1).write(0, MemorySegment.ofArray(new byte[] {1}));
      for (int id = 1; id <= 300; id++) {
        fixture.pool().createSnapshot(new ThinDeviceId(id), new ThinDeviceId(0));
      }
      for (int id = 1; id <= 300; id++) {
        try (var snapshot = fixture.pool().openDevice(new ThinDeviceId(id), BLOCK, false, null)) {
          snapshot.write(0, MemorySegment.ofArray(new byte[] {2}));
        }
      }
      assertThat(fixture.pool().status().metadataUsedBytes()).isGreaterThan(1 << 20);
      for (int id = 301; id <= 600; id++) {
        fixture.pool().createThin(new ThinDeviceId(id));
      }
      assertThat(fixture.pool().status().metadataUsedBytes()).isGreaterThan(2 << 20);
      assertThat(fixture.pool().mode()).isEqualTo(PoolMode.WRITE);
    }
  }
}
