package io.lumeo.benchmarks;

import io.lumeo.block.BlockDevice;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/// Measures engine overhead by comparing an in-process 4 KiB random read of a mapped volume with a
/// positional read of the pool's data file. Both read the same cached pages into the same buffer,
/// on one thread and in the same order.
///
/// A separate file would distort the result: its write history determines how the kernel caches it,
/// which matters more than the engine does.
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
public class ThinReadBenchmark {
  private static final long SIZE_BYTES = 1L << 30;
  private static final int READ_BYTES = 4096;
  private static final int FILL_BYTES = 1 << 20;

  private final SplittableRandom random = new SplittableRandom(1);
  private final MemorySegment segment = Arena.ofAuto().allocate(READ_BYTES, READ_BYTES);
  private final ByteBuffer buffer = segment.asByteBuffer();
  private @Nullable Path directory;
  private @Nullable ThinVolumeManager volumes;
  private @Nullable BlockDevice device;
  private @Nullable FileChannel file;

  @Setup
  public void fill() throws IOException {
    directory = Files.createTempDirectory("lumeo-read");
    var files = PoolFiles.in(directory);
    volumes =
        ThinVolumeManager.create(
            files,
            new ThinVolumeManager.FormatOptions(64 << 10, 2 * SIZE_BYTES, 0, PoolOptions.DEFAULT));
    volumes.createVolume("volume", SIZE_BYTES, Set.of(), null, null);
    device = volumes.open("volume");
    file = FileChannel.open(files.data(), StandardOpenOption.READ);
    var bytes = Arena.ofAuto().allocate(FILL_BYTES).fill((byte) 7);
    for (long offset = 0; offset < SIZE_BYTES; offset += FILL_BYTES) {
      device.write(offset, bytes);
    }
    device.flush();
    requireVolumeAtStartOf(file);
  }

  /// A new pool allocates its first blocks to the first volume, so volume and file offsets match.
  private static void requireVolumeAtStartOf(FileChannel file) throws IOException {
    var last = ByteBuffer.allocate(1);
    file.read(last, SIZE_BYTES - 1);
    var beyond = ByteBuffer.allocate(1);
    file.read(beyond, SIZE_BYTES);
    if (last.get(0) != 7 || beyond.get(0) != 0) {
      throw new IllegalStateException("the volume is not what the data file begins with");
    }
  }

  @TearDown
  public void delete() throws IOException {
    if (device != null && volumes != null && file != null && directory != null) {
      device.close();
      volumes.close();
      file.close();
      DirectoryCleaner.delete(directory);
    }
  }

  @Benchmark
  public byte thinDevice() throws IOException {
    if (device != null) {
      device.read(randomOffset(), segment);
    }
    return segment.get(ValueLayout.JAVA_BYTE, 0);
  }

  @Benchmark
  public byte fileChannel() throws IOException {
    if (file != null) {
      file.read(buffer.clear(), randomOffset());
    }
    return buffer.get(0);
  }

  private long randomOffset() {
    return random.nextLong(SIZE_BYTES / READ_BYTES) * READ_BYTES;
  }
}
