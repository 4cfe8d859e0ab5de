package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.Medians;
import io.lumeo.block.FileDevice;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.store.JournaledExtentStore;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;

/// Compares a datanode's store with a raw file and `fdatasync`, in interleaved runs in one process.
public final class StoreBenchmark {
  private static final ExtentGeometry GEOMETRY = ExtentGeometry.STANDARD;
  private static final int WRITERS = 16;
  private static final int MIB = 1 << 20;

  /// The mapped size of each writer's extent.
  private static final long MAPPED_BYTES = 16L * MIB;

  private static final int ROUNDS = 3;

  /// The state of a block before a write.
  private enum BlockState {
    MAPPED,
    NEW,
    SHARED
  }

  /// The storage under test. Each writer has its own extent.
  private interface Subject extends Closeable {
    /// Resets all extents to the given state.
    void prepare(BlockState ground) throws IOException;

    void write(int writer, long offset, MemorySegment source) throws IOException;

    void flush() throws IOException;
  }

  @FunctionalInterface
  private interface Load {
    double rate(Subject subject) throws IOException, InterruptedException;
  }

  private final MemorySegment bytes = Arena.ofAuto().allocate(MIB, 4096).fill((byte) 1);
  private final Subject store;
  private final Subject raw;

  private StoreBenchmark(Subject store, Subject raw) {
    this.store = store;
    this.raw = raw;
  }

  public static List<BenchmarkResult> run(Path scratch) throws IOException, InterruptedException {
    var directory = Files.createDirectories(scratch.resolve("store"));
    long sizeBytes = WRITERS * GEOMETRY.extentBytes();
    try (var store = new Store(JournaledExtentStore.open(directory, 4 * sizeBytes, GEOMETRY));
        var raw = new Raw(FileDevice.create(scratch.resolve("store.raw"), sizeBytes))) {
      return new StoreBenchmark(store, raw).figures();
    }
  }

  private List<BenchmarkResult> figures() throws IOException, InterruptedException {
    var figures = new ArrayList<BenchmarkResult>();
    figures.add(measure("1 MiB stream, new blocks", " MiB/s", BlockState.NEW, this::stream));
    figures.add(measure("1 MiB stream, mapped blocks", " MiB/s", BlockState.MAPPED, this::stream));
    fillLog();
    for (var ground : List.of(BlockState.MAPPED, BlockState.SHARED, BlockState.NEW)) {
      for (int depth : new int[] {1, WRITERS}) {
        var title =
            "4 KiB flushed write, %s blocks, depth %d"
                .formatted(ground.name().toLowerCase(Locale.ROOT), depth);
        figures.add(measure(title, "/s", ground, one -> flushedWrites(one, ground, depth)));
      }
    }
    return figures;
  }

  /// The log is preallocated, so on its first pass each sync also updates the file system's
  /// extents. Streams bypass it, but overwrites of half a block do not.
  private void fillLog() throws IOException {
    var half = bytes.asSlice(0, GEOMETRY.blockBytes() / 2);
    for (int pass = 0; pass < 4; pass++) {
      for (int writer = 0; writer < WRITERS; writer++) {
        for (long offset = 0; offset < MAPPED_BYTES; offset += GEOMETRY.blockBytes()) {
          store.write(writer, offset, half);
        }
        store.flush();
      }
    }
  }

  /// Runs one extra round as a warm-up.
  private BenchmarkResult measure(String what, String unit, BlockState ground, Load load)
      throws IOException, InterruptedException {
    var ours = new ArrayList<Double>();
    var theirs = new ArrayList<Double>();
    for (int round = 0; round <= ROUNDS; round++) {
      store.prepare(ground);
      ours.add(load.rate(store));
      raw.prepare(ground);
      theirs.add(load.rate(raw));
    }
    ours.removeFirst();
    theirs.removeFirst();
    return new BenchmarkResult(
        what + " : raw file",
        "%,.0f%s beside %,.0f%s"
            .formatted(Medians.median(ours), unit, Medians.median(theirs), unit),
        Medians.ofRatios(ours, theirs),
        "×",
        new Target.None());
  }

  /// Includes a final flush.
  private double stream(Subject subject) throws IOException {
    long begun = System.nanoTime();
    for (int writer = 0; writer < WRITERS; writer++) {
      for (long offset = 0; offset < MAPPED_BYTES; offset += MIB) {
        subject.write(writer, offset, bytes);
      }
    }
    subject.flush();
    return perSecond(WRITERS * MAPPED_BYTES / MIB, begun);
  }

  /// Unless the blocks are mapped, each write goes to a different block.
  private double flushedWrites(Subject subject, BlockState ground, int depth)
      throws IOException, InterruptedException {
    long blocks = MAPPED_BYTES / GEOMETRY.blockBytes();
    long writes = WRITERS * blocks * (ground == BlockState.MAPPED && depth > 1 ? 8 : 1);
    var jobs = new ArrayList<Callable<Long>>();
    for (int job = 0; job < depth; job++) {
      long first = job;
      jobs.add(() -> {
        var random = ThreadLocalRandom.current();
        for (long i = first; i < writes; i += depth) {
          long block = i / WRITERS % blocks;
          long offset = block * GEOMETRY.blockBytes() + random.nextLong(64) * 4096;
          subject.write((int) (i % WRITERS), offset, bytes.asSlice(0, 4096));
          subject.flush();
        }
        return first;
      });
    }
    try (var threads = Executors.newFixedThreadPool(depth)) {
      long begun = System.nanoTime();
      for (Future<Long> job : threads.invokeAll(jobs)) {
        job.get();
      }
      return perSecond(writes, begun);
    } catch (ExecutionException e) {
      throw new IOException("a writer failed", e);
    }
  }

  private static double perSecond(long count, long begunNanos) {
    return count * 1e9 / (System.nanoTime() - begunNanos);
  }

  private static final class Store implements Subject {
    private final JournaledExtentStore store;

    /// The pid of the first writer's extent.
    private long first = 1;

    Store(JournaledExtentStore store) {
      this.store = store;
    }

    @Override
    public void prepare(BlockState ground) throws IOException {
      if (ground == BlockState.MAPPED) {
        return;
      }
      first += WRITERS;
      for (long pid = first; pid < first + WRITERS; pid++) {
        store.create(pid, ground == BlockState.SHARED ? pid - WRITERS : 0, new byte[0]);
      }
      store.flush();
    }

    @Override
    public void write(int writer, long offset, MemorySegment source) throws IOException {
      store.write(first + writer, offset, source);
    }

    @Override
    public void flush() throws IOException {
      store.flush();
    }

    @Override
    public void close() throws IOException {
      store.close();
    }
  }

  /// A raw file, which overwrites in place because it cannot share blocks.
  private static final class Raw implements Subject {
    private final FileDevice file;

    /// Allows concurrent flushes, unlike [FileDevice].
    private final FileChannel channel;

    Raw(FileDevice file) throws IOException {
      this.file = file;
      this.channel = FileChannel.open(file.path(), StandardOpenOption.WRITE);
    }

    @Override
    public void prepare(BlockState ground) throws IOException {
      if (ground == BlockState.NEW) {
        file.discard(0, file.sizeBytes());
        flush();
      }
    }

    @Override
    public void write(int writer, long offset, MemorySegment source) throws IOException {
      file.write(writer * GEOMETRY.extentBytes() + offset, source);
    }

    @Override
    public void flush() throws IOException {
      channel.force(false);
    }

    @Override
    public void close() throws IOException {
      try (file) {
        channel.close();
      }
    }
  }
}
