package io.lumeo.thin;

import static io.lumeo.thin.repair.ThinPoolFixture.BLOCK;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.MemoryDevice;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.repair.ThinPoolFixture;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;

/// Many threads on an origin and a snapshot at once, each on pages of its own that it models, while
/// others snapshot, discard, delete, roll back, commit, and read snapshots that must not change.
class PoolConcurrencyTest {
  private static final int PAGE = 4096;
  private static final int BLOCKS = 300;
  private static final int PAGES = BLOCKS * (BLOCK / PAGE);
  private static final int THREADS = 4;
  private static final int STEPS = 1500;
  private static final ThinDeviceId ORIGIN = new ThinDeviceId(0);
  private static final ThinDeviceId CLONE = new ThinDeviceId(1);

  @SeededTest(seeds = 1, nightly = 3)
  void concurrentWritesPersistAndSnapshotsAreStable(Random random) throws IOException {
    try (var metadata = new MemoryDevice(16L << 20);
        var data = new MemoryDevice(8192L * BLOCK)) {
      ThinPool.format(metadata, data, BLOCK);
      var pool =
          ThinPool.open(
              metadata,
              data,
              PoolOptions.DEFAULT.withMetadataCacheBytes(256 << 10),
              PoolClock.system());
      pool.createThin(ORIGIN);
      pool.createSnapshot(CLONE, ORIGIN);
      var writers = new ArrayList<Writer>();
      for (int i = 0; i < THREADS; i++) {
        writers.add(new Writer(pool, i, random.nextLong()));
      }
      var stop = new AtomicBoolean();
      var running = new ArrayList<BackgroundTask>();
      for (var writer : writers) {
        running.add(BackgroundTask.run(writer::run));
      }
      var helpers =
          List.of(
              BackgroundTask.run(new Administrator(pool, 100, random.nextLong(), stop)::snapshots),
              BackgroundTask.run(new Administrator(pool, 200, random.nextLong(), stop)::rollsBack),
              BackgroundTask.run(new Administrator(pool, 300, random.nextLong(), stop)::commits));
      try {
        for (var writer : running) {
          writer.join();
        }
      } finally {
        stop.set(true);
      }
      for (var helper : helpers) {
        helper.join();
      }
      for (var writer : writers) {
        writer.verify();
      }
      pool.close();
      ThinPoolFixture.checkConsistent(metadata);
      var again = ThinPool.open(metadata, data, PoolOptions.DEFAULT, PoolClock.system());
      for (var writer : writers) {
        writer.verify(again);
      }
      again.close();
    }
  }

  /// Owns every page whose number is its own modulo the threads, so that all write to all blocks.
  private static final class Writer {
    private final int own;
    private final Random random;
    private final ThinPool pool;
    private final byte[][] expected = new byte[2][PAGES];

    Writer(ThinPool pool, int own, long seed) {
      this.pool = pool;
      this.own = own;
      this.random = new Random(seed);
    }

    void run() throws IOException {
      try (var origin = pool.openDevice(ORIGIN, (long) PAGES * PAGE, false, null);
          var clone = pool.openDevice(CLONE, (long) PAGES * PAGE, false, null)) {
        for (int step = 0; step < STEPS; step++) {
          int which = random.nextInt(2);
          step(which == 0 ? origin : clone, expected[which]);
        }
      }
    }

    private void step(ThinDevice device, byte[] pages) throws IOException {
      int page = random.nextInt(PAGES / THREADS) * THREADS + own;
      long offset = (long) page * PAGE;
      switch (random.nextInt(10)) {
        case 0 -> {
          device.writeZeroes(offset, PAGE, WriteZeroesMode.MAY_PUNCH);
          pages[page] = 0;
        }
        case 1 -> {
          device.discard(offset, PAGE);
          // In a shared block it stays as it was.
          if (ThinPoolFixture.read(device, offset, 1)[0] == 0) {
            pages[page] = 0;
          }
        }
        case 2, 3 -> verify(device, pages, page);
        case 4 -> {
          if (random.nextInt(10) == 0) {
            device.flush();
          }
        }
        default -> {
          pages[page] = (byte) (1 + random.nextInt(127));
          device.write(offset, ThinPoolFixture.bytes(pages[page], PAGE));
        }
      }
    }

    private void verify(ThinDevice device, byte[] pages, int page) throws IOException {
      var wanted = new byte[PAGE];
      Arrays.fill(wanted, pages[page]);
      assertThat(ThinPoolFixture.read(device, (long) page * PAGE, PAGE))
          .as("page %d of thin device %s", page, device.id())
          .isEqualTo(wanted);
    }

    void verify() throws IOException {
      verify(pool);
    }

    void verify(ThinPool found) throws IOException {
      for (int which = 0; which < 2; which++) {
        try (var device =
            found.openDevice(new ThinDeviceId(which), (long) PAGES * PAGE, true, null)) {
          for (int page = own; page < PAGES; page += THREADS) {
            verify(device, expected[which], page);
          }
        }
      }
    }
  }

  /// Runs administrative operations on the live pool, with ids starting at `firstId`.
  private record Administrator(ThinPool pool, int firstId, Random random, AtomicBoolean stop) {
    Administrator(ThinPool pool, int firstId, long seed, AtomicBoolean stop) {
      this(pool, firstId, new Random(seed), stop);
    }

    /// Snapshots of both devices, and of snapshots: stable, written, discarded, deleted.
    void snapshots() throws IOException {
      var kept = new ArrayList<ThinDeviceId>();
      for (int id = firstId; !stop.get(); id = firstId + (id + 1) % 90) {
        var snapshot = new ThinDeviceId(id);
        if (kept.remove(snapshot)) {
          pool.delete(snapshot);
        }
        pool.createSnapshot(snapshot, new ThinDeviceId(random.nextInt(2)));
        kept.add(snapshot);
        try (var device = pool.openDevice(snapshot, (long) PAGES * PAGE, false, null)) {
          int at = random.nextInt(BLOCKS - 20) * BLOCK;
          byte[] first = ThinPoolFixture.read(device, at, 20L * BLOCK);
          pool.usage(snapshot, PoolProgressMonitor.NONE);
          device.extents(0, device.sizeBytes(), (_, _, _) -> true);
          assertThat(Arrays.equals(ThinPoolFixture.read(device, at, 20L * BLOCK), first)).isTrue();
          if (random.nextBoolean()) {
            device.discard(0, device.sizeBytes() / 2);
          }
        }
        while (kept.size() > 5) {
          pool.delete(kept.remove(random.nextInt(kept.size())));
        }
      }
    }

    /// Repeatedly rolls a device back to one source or the other.
    void rollsBack() throws IOException {
      var own = new ThinDeviceId(firstId);
      pool.createThin(own);
      try (var device = pool.openDevice(own, (long) PAGES * PAGE, false, null)) {
        while (!stop.get()) {
          pool.rollBack(own, new ThinDeviceId(random.nextInt(2)));
          long offset = (long) random.nextInt(BLOCKS) * BLOCK;
          byte[] first = ThinPoolFixture.read(device, offset, BLOCK);
          assertThat(Arrays.equals(ThinPoolFixture.read(device, offset, BLOCK), first)).isTrue();
          device.write(offset, ThinPoolFixture.bytes(77, 100));
        }
      }
    }

    void commits() throws IOException {
      long transactionId = 0;
      while (!stop.get()) {
        pool.setTransactionId(transactionId, ++transactionId);
        pool.commit();
        if (transactionId % 7 == 0) {
          pool.message("reserve_metadata_snap");
          pool.message("release_metadata_snap");
        }
        pool.devices();
        pool.statusLine();
      }
    }
  }
}
