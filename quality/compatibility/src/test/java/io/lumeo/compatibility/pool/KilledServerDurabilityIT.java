package io.lumeo.compatibility.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.SliceDevice;
import io.lumeo.compatibility.DeviceContents;
import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.TestRepetitions;
import io.lumeo.testing.rig.ThinTools;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/// Repeatedly kills a real `lumeo up` under load with SIGKILL, reusing the pool.
///
/// Writers stamp each sector with its offset and an increasing version. After each kill, the
/// version must be between the last one flushed and the last one sent, and earlier snapshots must
/// be unchanged.
@Tag("thin")
@Tag("nbd")
class KilledServerDurabilityIT {
  private static final int ROUNDS = TestRepetitions.of(7, 20);
  private static final int WRITERS = 4;
  private static final int SECTOR = 512;
  private static final int PIECE = 4096;
  private static final int PIECES_PER_WRITER = 512;

  /// Spaced so that writes hit both the same data block and different ones.
  private static final long PIECE_DISTANCE = 20_480;

  private static final long WRITER_BYTES = PIECES_PER_WRITER * PIECE_DISTANCE;

  @TempDir Path directory;

  @SeededTest(seeds = 1)
  void underLoadAgainAndAgain(Random random) throws Exception {
    var pool = directory.resolve("pool");
    var files = PoolFiles.in(pool);
    var writers = new ArrayList<Writer>();
    for (int number = 0; number < WRITERS; number++) {
      writers.add(new Writer(number, random.nextLong()));
    }
    Map<String, Long> snapshots = new HashMap<>();
    for (int round = 0; round < ROUNDS; round++) {
      killUnderLoad(pool, writers, 50 + random.nextInt(1500));
      ThinTools.expectClean(files.metadata());
      assertThat(ThinVolumeManager.check(files, PoolProgressMonitor.NONE).isClean()).isTrue();
      verify(files, writers, snapshots, "round-" + round);
    }
  }

  /// Starts the server and kills it under load after the given number of writes.
  private void killUnderLoad(Path pool, List<Writer> writers, int writeCount) throws Exception {
    var socket = pool.resolve("nbd.sock");
    Files.deleteIfExists(socket);
    try (var server =
        LumeoUpProcess.brief().start("up", pool, "--nbd", "127.0.0.1:0", "--rest", "127.0.0.1:0")) {
      server.await(
          () -> server.output().contains(socket.getFileName().toString()) && Files.exists(socket));
      var enough = new CountDownLatch(writeCount);
      var threads = new ArrayList<Thread>();
      for (var writer : writers) {
        threads.add(Thread.ofPlatform().start(() -> writer.run(socket, enough)));
      }
      enough.await();
      server.kill();
      for (var thread : threads) {
        thread.join();
      }
      for (var writer : writers) {
        assertThat(writer.failure).isNull();
      }
    }
  }

  private static void verify(
      PoolFiles files, List<Writer> writers, Map<String, Long> snapshots, String next)
      throws IOException {
    try (var volumes = ThinVolumeManager.open(files, null)) {
      try (var device = volumes.open("vol0")) {
        for (var writer : writers) {
          writer.verify(device);
        }
      }
      for (var snapshot : snapshots.entrySet()) {
        try (var device = volumes.open(snapshot.getKey())) {
          assertThat(digest(device)).as(snapshot.getKey()).isEqualTo(snapshot.getValue());
        }
      }
      if (snapshots.size() == 3) {
        String oldest = snapshots.keySet().iterator().next();
        volumes.delete(oldest, PoolProgressMonitor.NONE);
        snapshots.remove(oldest);
      }
      volumes.createSnapshot(next, "vol0", Set.of());
      try (var device = volumes.open(next)) {
        snapshots.put(next, digest(device));
      }
    }
  }

  /// Returns a checksum of the written area.
  private static long digest(BlockDevice device) throws IOException {
    return DeviceContents.crc32c(new SliceDevice(device, 0, WRITERS * WRITER_BYTES));
  }

  /// A connection that writes to its own ranges.
  private static final class Writer {
    private final int number;
    private final SplittableRandom random;

    // The versions of each piece that were sent, acknowledged, and flushed.
    private final long[] sent = new long[PIECES_PER_WRITER];
    private final long[] written = new long[PIECES_PER_WRITER];
    private final long[] flushed = new long[PIECES_PER_WRITER];
    private long version;
    private volatile @Nullable Throwable failure;

    Writer(int number, long seed) {
      this.number = number;
      this.random = new SplittableRandom(seed);
    }

    /// Writes and flushes until the connection breaks.
    void run(Path socket, CountDownLatch enough) {
      var segment = MemorySegment.ofArray(new byte[PIECE]);
      try (var client = NbdClient.connect(UnixDomainSocketAddress.of(socket), "vol0")) {
        while (true) {
          int piece = random.nextInt(PIECES_PER_WRITER);
          sent[piece] = ++version;
          stamp(segment, piece);
          if (random.nextInt(10) == 0) {
            client.writeThrough(offset(piece), segment);
            flushed[piece] = version;
          } else {
            client.write(offset(piece), segment);
          }
          written[piece] = version;
          enough.countDown();
          if (random.nextInt(20) == 0) {
            client.flush();
            System.arraycopy(written, 0, flushed, 0, written.length);
          }
        }
      } catch (IOException killed) {
        // The server was killed as expected; the last write may or may not have been applied.
      } catch (RuntimeException | Error unexpected) {
        failure = unexpected;
      }
    }

    private long offset(int piece) {
      return number * WRITER_BYTES + piece * PIECE_DISTANCE;
    }

    private void stamp(MemorySegment segment, int piece) {
      for (long at = 0; at < PIECE; at += SECTOR) {
        segment.asSlice(at, SECTOR).fill((byte) version);
        segment.set(ValueLayout.JAVA_LONG_UNALIGNED, at, version);
        segment.set(ValueLayout.JAVA_LONG_UNALIGNED, at + Long.BYTES, offset(piece) + at);
      }
    }

    /// Verifies the contents and adopts them as the new baseline, because they survived a restart.
    void verify(BlockDevice device) throws IOException {
      var segment = MemorySegment.ofArray(new byte[PIECE]);
      for (int piece = 0; piece < PIECES_PER_WRITER; piece++) {
        device.read(offset(piece), segment);
        long lowest = Long.MAX_VALUE;
        long highest = 0;
        for (long at = 0; at < PIECE; at += SECTOR) {
          long found = segment.get(ValueLayout.JAVA_LONG_UNALIGNED, at);
          assertThat(found)
              .as("the version at %d of writer %d", offset(piece) + at, number)
              .isBetween(flushed[piece], sent[piece]);
          if (found > 0) {
            assertThat(segment.get(ValueLayout.JAVA_LONG_UNALIGNED, at + Long.BYTES))
                .isEqualTo(offset(piece) + at);
            assertThat(segment.get(ValueLayout.JAVA_BYTE, at + SECTOR - 1)).isEqualTo((byte) found);
          }
          lowest = Math.min(lowest, found);
          highest = Math.max(highest, found);
        }
        written[piece] = lowest;
        flushed[piece] = lowest;
        sent[piece] = highest;
      }
    }
  }
}
