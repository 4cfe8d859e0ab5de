package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.backup.PoolScrubber;
import io.lumeo.copies.backup.ScrubMode;
import io.lumeo.copies.backup.ScrubReport;
import io.lumeo.copies.backup.ScrubSources;
import io.lumeo.copies.backup.SnapshotUploader;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.copies.restic.ScryptCost;
import io.lumeo.storage.Pool;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.SimulatedPowerSupply;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/// A real pool on disks that rot, fail and lose power. It has a volume `v`, whose snapshot `one` is
/// backed up.
abstract class ScrubFixture {
  static final int BLOCK = 64 << 10;
  static final int SIZE = 16 * BLOCK;
  static final int ROTTEN = 2 * BLOCK + 1024;
  static final ProgressMonitor QUIET = ProgressMonitor.none();
  static final SnapshotCopier.ChangeApplier APPLIER =
      (system, change) -> system.apply(system.plan(change), QUIET);

  @TempDir Path directory;
  SimulatedPowerSupply power = new SimulatedPowerSupply();
  CrashingDisk metadata = new CrashingDisk(4 << 20, power);
  CrashingDisk data = new CrashingDisk(16 << 20, power);
  final Random random = new Random(1);
  final byte[] original = new byte[SIZE];
  final List<ResticRepository> repositories = new ArrayList<>();
  ThinVolumeManager volumes;
  PoolStorageSystem system;

  @BeforeEach
  void backUpAVolume() throws Exception {
    ThinPool.format(metadata, data, BLOCK);
    open();
    create("v");
    random.nextBytes(original);
    write("v", 0, original);
    addRepository();
    backUp(snapshot("one"));
  }

  @AfterEach
  void close() throws IOException {
    volumes.close();
  }

  void open() throws IOException {
    volumes =
        ThinVolumeManager.open(PoolFiles.in(directory), metadata, data, null, PoolClock.system());
    system = systemOf(volumes, "own");
  }

  PoolStorageSystem systemOf(ThinVolumeManager pool, String name) {
    var connector =
        new PoolConnector() {
          @Override
          public PoolHandle connect() {
            return new PoolHandle(pool, NbdExportController.NONE).nonClosingView();
          }

          @Override
          public List<String> options() {
            return List.of();
          }
        };
    return new PoolStorageSystem(
        name, connector, directory.resolve("state"), InstantSource.system(), new Random());
  }

  void addRepository() throws StorageException {
    var store =
        ObjectStores.open(
            directory.resolve("repository" + repositories.size()).toString(),
            _ -> Optional.empty(),
            RateLimiter.unlimited());
    repositories.add(
        ResticRepository.create(store, "secret", InstantSource.system(), new ScryptCost(2, 2, 1)));
  }

  SnapshotUploader.UploadResult backUp(String uuid) throws StorageException {
    var inventory = system.inventory();
    var snapshot = inventory.volume(uuid).orElseThrow();
    return new SnapshotUploader(system, inventory, snapshot, repositories.getLast())
        .upload(new SnapshotUploader.UploadOptions(snapshot.name(), null, null), APPLIER, QUIET);
  }

  ScrubReport scrub(ScrubMode mode) throws StorageException {
    return scrub(mode, PoolScrubber.Scope.FULL);
  }

  ScrubSources sources() {
    return _ -> repositories;
  }

  ScrubReport scrub(ScrubMode mode, PoolScrubber.Scope scope) throws StorageException {
    return new PoolScrubber(system, pool(), mode, APPLIER, RateLimiter.unlimited(), QUIET)
        .run(scope, sources());
  }

  static List<String> damaged(ScrubReport report) {
    return report.affected().stream()
        .filter(one -> !one.damaged().isEmpty())
        .map(ScrubReport.AffectedVolume::name)
        .toList();
  }

  Pool pool() throws StorageException {
    return system.inventory().pools().getFirst();
  }

  String uuid(String name) throws IOException {
    return volumes.uuid(volumes.get(name));
  }

  void create(String name) throws Exception {
    APPLIER.apply(system, new Change.CreateVolume(pool().uuid(), name, SIZE, new TreeSet<>()));
  }

  String snapshot(String name) throws Exception {
    APPLIER.apply(
        system, new Change.CreateSnapshot(uuid("v"), name, null, true, true, new TreeSet<>()));
    return uuid(name);
  }

  void cloneOne(String name) throws Exception {
    APPLIER.apply(system, new Change.CreateClone(uuid("one"), name, true, new TreeSet<>()));
  }

  long position(String name, int offset) throws Exception {
    var found = new ArrayList<MappedRange>();
    system.scrub().mappings(uuid(name), new VolumeRange(offset, 1), found::add);
    return found.getFirst().dataOffset() + offset % BLOCK;
  }

  void flip(int offset) throws Exception {
    data.write(
        position("one", offset), MemorySegment.ofArray(new byte[] {(byte) (original[offset] ^ 1)}));
  }

  /// Restarts the pool as one that another program has written.
  void loseChecksums() throws IOException {
    data.flush();
    volumes.close();
    Files.delete(PoolFiles.in(directory).checksums());
    metadata = metadata.crash(random, power);
    data = data.crash(random, power);
    open();
  }

  void write(String name, int offset, byte[] bytes) throws IOException {
    try (var device = volumes.open(name)) {
      device.writeThrough(offset, MemorySegment.ofArray(bytes));
    }
  }

  byte[] read(String name) throws IOException {
    var bytes = new byte[SIZE];
    try (var device = volumes.open(name)) {
      device.read(0, MemorySegment.ofArray(bytes));
    }
    return bytes;
  }

  byte[] bytes(int length) {
    var bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }

  byte[] with(int offset, byte[] change) {
    var bytes = original.clone();
    System.arraycopy(change, 0, bytes, offset, change.length);
    return bytes;
  }
}
