package io.lumeo.cluster.store;

import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.DiskFault;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;

/// The files of a small store on disks that can crash.
final class SimulatedStoreFiles implements ExtentStoreFileSet {
  static final int BLOCK = 64 << 10;
  static final ExtentGeometry GEOMETRY = new ExtentGeometry(BLOCK, 4);

  private final ExtentStoreFormat format;
  private final Map<ExtentStoreFileType, CrashingDisk> disks =
      new EnumMap<>(ExtentStoreFileType.class);
  private final Queue<Runnable> background = new ConcurrentLinkedQueue<>();
  private volatile long usableBytes = Long.MAX_VALUE;

  private SimulatedStoreFiles(
      ExtentStoreFormat format, Function<ExtentStoreFileType, CrashingDisk> disk) {
    this.format = format;
    for (var part : ExtentStoreFileType.values()) {
      disks.put(part, disk.apply(part));
    }
  }

  /// With a log of 1 MiB, which soon wraps around.
  static SimulatedStoreFiles formatted(int blocks) throws IOException {
    return formatted(blocks, 1);
  }

  static SimulatedStoreFiles formatted(int blocks, long logMebibytes) throws IOException {
    return formatted(new ExtentStoreFormat((long) blocks * BLOCK, GEOMETRY, logMebibytes << 20));
  }

  static SimulatedStoreFiles formatted(ExtentStoreFormat format) throws IOException {
    var disks = new SimulatedStoreFiles(format, part -> new CrashingDisk(format.fileBytes(part)));
    format.write(disks);
    return disks;
  }

  /// A store whose background checkpoints wait for [#runBackground].
  JournaledExtentStore open() throws IOException {
    return open(background::add);
  }

  JournaledExtentStore open(Executor executor) throws IOException {
    return open(executor, () -> 0);
  }

  JournaledExtentStore open(Executor executor, LongSupplier clock) throws IOException {
    return new JournaledExtentStore(this, format, executor, clock);
  }

  void runBackground() {
    for (var task = background.poll(); task != null; task = background.poll()) {
      task.run();
    }
  }

  /// As they may be found after a power cut.
  SimulatedStoreFiles crash(Random random) {
    return new SimulatedStoreFiles(format, part -> disk(part).crash(random));
  }

  /// As they are found after the process was killed.
  SimulatedStoreFiles copy() {
    return new SimulatedStoreFiles(format, part -> disk(part).copy());
  }

  /// A copy in which one file is that of `other`.
  SimulatedStoreFiles with(ExtentStoreFileType replaced, SimulatedStoreFiles other) {
    return new SimulatedStoreFiles(
        format, part -> (part == replaced ? other : this).disk(part).copy());
  }

  CrashingDisk disk(ExtentStoreFileType part) {
    return Objects.requireNonNull(disks.get(part));
  }

  void inject(DiskFault fault) {
    disks.values().forEach(disk -> disk.inject(fault));
  }

  void setUsableBytes(long bytes) {
    usableBytes = bytes;
  }

  /// The space that the data blocks occupy in the file system.
  long dataFootprintBytes() throws IOException {
    var data = get(ExtentStoreFileType.DATA);
    int blockBytes = format.geometry().blockBytes();
    long bytes = 0;
    for (long at = 0; at < data.sizeBytes(); at += blockBytes) {
      bytes += data.isHole(at, blockBytes) ? 0 : blockBytes;
    }
    return bytes;
  }

  void flip(ExtentStoreFileType part, long offset, int bit) throws IOException {
    var one = new byte[1];
    disk(part).read(offset, MemorySegment.ofArray(one));
    one[0] ^= (byte) (1 << bit);
    disk(part).write(offset, MemorySegment.ofArray(one));
  }

  /// The offsets of a file's nonzero sectors.
  List<Long> usedSectors(ExtentStoreFileType part) throws IOException {
    var found = new ArrayList<Long>();
    var sector = ExtentStoreEncoding.onHeap(ExtentStoreEncoding.SECTOR);
    var disk = disk(part);
    disk.extents(
        0,
        disk.sizeBytes(),
        (offset, length, state) -> {
          for (long at = offset;
              !state.readsAsZeroes() && at < offset + length;
              at += ExtentStoreEncoding.SECTOR) {
            disk.read(at, sector);
            if (!ExtentStoreEncoding.isZero(sector)) {
              found.add(at);
            }
          }
          return true;
        });
    return found;
  }

  @Override
  public ExtentStoreFile get(ExtentStoreFileType part) {
    return new ExtentStoreFile(part, part.fileName(), disk(part));
  }

  @Override
  public long usableBytes() {
    return usableBytes;
  }

  @Override
  public void close() {}
}
