package io.lumeo.benchmarks;

import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.ThinVolumeManager;
import io.lumeo.thin.volume.ThinVolumeManager.SnapshotRequest;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Set;

/// Creates a pool directory with the volumes `vm0`, `vm1` and so on, a policy for them, and the
/// snapshots that it would have taken in the past hours.
final class SnapshotHistoryPool {
  static final String POLICY = "history";

  private static final int BLOCK_BYTES = 64 << 10;
  private static final long VOLUME_BYTES = 64 << 20;

  private SnapshotHistoryPool() {}

  static void create(Path lumeo, Path directory, int volumeCount, int snapshotsPerVolume)
      throws IOException, InterruptedException {
    var where = "--dir=" + directory;
    BenchmarkSubprocess.run(lumeo.toString(), "pool", "create", "--data-size=16G", where);
    var volumes = new ArrayList<ThinVolume>();
    try (var pool = ThinVolumeManager.open(PoolFiles.in(directory), null);
        var arena = Arena.ofConfined()) {
      var block = arena.allocate(BLOCK_BYTES, BLOCK_BYTES).fill((byte) 1);
      for (int i = 0; i < volumeCount; i++) {
        volumes.add(pool.createVolume("vm" + i, VOLUME_BYTES, Set.of(), null, null));
        try (var device = pool.open(volumes.getLast().id())) {
          device.write(0, block);
        }
      }
    }
    // Once a year, so that it does not run during a measurement.
    BenchmarkSubprocess.run(
        lumeo.toString(),
        "policy",
        "add",
        "vm*",
        "--name=" + POLICY,
        "--schedule=0 0 1 1 *",
        "--keep=100",
        "--no-together",
        where);
    try (var pool = ThinVolumeManager.open(PoolFiles.in(directory), null)) {
      var now = Instant.now();
      for (int hours = snapshotsPerVolume; hours > 0; hours--) {
        var scheduledAt = now.minus(Duration.ofHours(hours));
        pool.createSnapshots(
            volumes.stream().map(one -> snapshot(one, pool.uuid(one), scheduledAt)).toList());
      }
    }
  }

  private static SnapshotRequest snapshot(ThinVolume volume, String uuid, Instant scheduledAt) {
    var name = "%s-%s-%d".formatted(volume.name(), POLICY, scheduledAt.getEpochSecond());
    return new SnapshotRequest(
        name,
        volume.id(),
        Set.of(
            VolumeTags.MANAGED,
            VolumeTags.origin(uuid),
            "lumeo.policy=" + POLICY,
            "lumeo.scheduled=" + scheduledAt.getEpochSecond(),
            "lumeo.of=" + uuid,
            "lumeo.name=" + name));
  }
}
