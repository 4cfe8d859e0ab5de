package io.lumeo.nbd;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.block.aio.IoCompletion;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.nbd.server.NbdServerFixture;
import io.lumeo.testing.ExternalTool;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Races reads, writes of any alignment, zeroing and snapshots on real file systems, and compares
/// the volume with a model. Needs root.
class PoolRaceIT {
  private static final int WRITERS = 16;

  /// Not a multiple of a page, so neighbors share pages and blocks.
  private static final int SHARE_BYTES = (300 << 10) + 512;

  private static final int SIZE = WRITERS * SHARE_BYTES;

  private final byte[] model = new byte[SIZE];
  private final AtomicInteger asynchronousWrites = new AtomicInteger();

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"ext4, 512, true", "ext4, 4096, true", "xfs, 4096, true", "btrfs, 512, false"})
  void everyReadReturnsTheLastWrite(String type, int sectorBytes, boolean isDirect)
      throws Exception {
    var image = directory.resolve("image");
    var mounted = Files.createDirectory(directory.resolve("mounted"));
    FileDevice.create(image, 400 << 20).close();
    var loop = run("losetup", "--find", "--show", "--sector-size=" + sectorBytes, image);
    try {
      run("mkfs." + type, "-q", loop);
      run("mount", loop, mounted);
      try {
        race(PoolFiles.in(mounted));
      } finally {
        run("umount", mounted);
      }
    } finally {
      run("losetup", "--detach", loop);
    }
    assertThat(asynchronousWrites.get() > 0).as("uses asynchronous I/O").isEqualTo(isDirect);
  }

  private void race(PoolFiles files) throws Exception {
    var format =
        new ThinVolumeManager.FormatOptions(64 << 10, 64 << 20, 4 << 20, PoolOptions.DEFAULT);
    try (var volumes = ThinVolumeManager.create(files, format)) {
      volumes.createVolume("v", SIZE, Set.of(), null, null);
      try (var device = volumes.open("v");
          var server = NbdServerFixture.of(counting(device));
          var first = NbdClient.connect(server.address(), "disk");
          var second = NbdClient.connect(server.address(), "disk");
          var threads = Executors.newFixedThreadPool(WRITERS)) {
        var results = new ArrayList<Future<Boolean>>();
        for (int i = 0; i < WRITERS; i++) {
          int writer = i;
          results.add(threads.submit(() -> work(writer % 2 == 0 ? first : second, writer)));
        }
        while (!results.stream().allMatch(Future::isDone)) {
          volumes.createSnapshot("s", "v", Set.of());
          try (var snapshot = volumes.open("s")) {
            var content = read(snapshot, 0, SIZE);
            assertThat(Arrays.mismatch(read(snapshot, 0, SIZE), content)).isEqualTo(-1);
          }
          volumes.delete("s", PoolProgressMonitor.NONE);
          var _ = read(first, 0, SIZE); // while nothing is shared
        }
        for (var result : results) {
          assertThat(result.get()).isTrue();
        }
        assertThat(Arrays.mismatch(read(first, 0, SIZE), model)).isEqualTo(-1);
      }
      assertThat(volumes.checksums().orElseThrow().scrub(0, 64 << 20).totals().damagedBytes())
          .isZero();
    }
  }

  private boolean work(BlockDevice client, int writer) throws IOException {
    var random = new Random(writer);
    for (int step = 0; step < 300; step++) {
      int unit = random.nextInt(4) == 0 ? 1 : 4096;
      int begin = Math.ceilDiv(writer * SHARE_BYTES, unit);
      int end = (writer + 1) * SHARE_BYTES / unit;
      int from = random.nextInt(begin, end) * unit;
      int to = Math.min(end * unit, from + unit * random.nextInt(1, unit == 1 ? 9000 : 40));
      switch (random.nextInt(20)) {
        case 0 -> {
          client.writeZeroes(from, to - from, WriteZeroesMode.MAY_PUNCH);
          Arrays.fill(model, from, to, (byte) 0);
        }
        case 1 -> client.flush();
        case 2, 3, 4, 5, 6, 7, 8 ->
            assertThat(Arrays.mismatch(read(client, from, to), Arrays.copyOfRange(model, from, to)))
                .as("first difference in %d-%d", from, to)
                .isEqualTo(-1);
        default -> {
          var bytes = new byte[to - from];
          random.nextBytes(bytes);
          client.write(from, MemorySegment.ofArray(bytes));
          System.arraycopy(bytes, 0, model, from, bytes.length);
        }
      }
    }
    return true;
  }

  private BlockDevice counting(BlockDevice device) {
    return new ForwardingDevice(device) {
      @Override
      public void submit(
          IoQueue.Direction direction,
          long offset,
          MemorySegment buffer,
          IoQueue queue,
          IoCompletion done) {
        device.submit(
            direction,
            offset,
            buffer,
            queue,
            result -> {
              if (direction == IoQueue.Direction.WRITE && result.isDone()) {
                asynchronousWrites.incrementAndGet();
              }
              done.complete(result);
            });
      }
    };
  }

  private static byte[] read(BlockDevice device, int from, int to) throws IOException {
    var bytes = new byte[to - from];
    device.read(from, MemorySegment.ofArray(bytes));
    return bytes;
  }

  private static String run(String program, Object... arguments) {
    return ExternalTool.named(program).run(arguments).expectSuccess().stdout().strip();
  }
}
