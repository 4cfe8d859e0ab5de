package io.lumeo.thin.volume;

import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.DiskFault;
import io.lumeo.thin.CrashingDirectory;
import io.lumeo.thin.CrashingFileSystem;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.ThinPool;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/// The files of a pool on disks that can lose power.
record SimulatedPool(
    CrashingDirectory directory, CrashingDisk metadata, CrashingDisk data, CrashingDisk checksums) {
  /// Small, so that a few blocks span marked and unmarked regions.
  static final long REGION_BYTES = 96 << 10;

  static SimulatedPool format(int blockBytes, int blocks) throws IOException {
    var pool =
        new SimulatedPool(
            new CrashingDirectory(),
            new CrashingDisk(1 << 20),
            new CrashingDisk((long) blocks * blockBytes),
            new CrashingDisk(0));
    ThinPool.format(pool.metadata, pool.data, blockBytes);
    try (var catalog = VolumeCatalog.open(pool.files().catalog())) {
      catalog.initialize(PoolOptions.DEFAULT, blockBytes, Instant.EPOCH);
    }
    return pool;
  }

  ThinVolumeManager open(@Nullable PoolOptions options, PoolClock clock, boolean isQuick)
      throws IOException {
    return ThinVolumeManager.open(
        files(),
        metadata,
        data,
        ChecksumStore.on(checksums, REGION_BYTES),
        options,
        clock,
        isQuick);
  }

  void inject(DiskFault fault) {
    directory.inject(fault);
    metadata.inject(fault);
    data.inject(fault);
    checksums.inject(fault);
  }

  /// Returns a state that a power failure could leave now.
  SimulatedPool crash(Random random) {
    return new SimulatedPool(
        directory.crash(random),
        metadata.crash(random),
        data.crash(random),
        checksums.crash(random));
  }

  /// Returns the disks of a closed pool, to be opened again.
  SimulatedPool copy() {
    return new SimulatedPool(directory, metadata.copy(), data.copy(), checksums.copy());
  }

  private PoolFiles files() {
    return PoolFiles.of(Path.of("pool.meta"), Path.of("pool.data"))
        .withCatalog(new CrashingFileSystem(directory).path("pool.catalog"));
  }
}
