package io.lumeo.pools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyRequest;
import io.lumeo.copies.SnapshotCopyResult;
import io.lumeo.copies.VerificationDepth;
import io.lumeo.storage.ForwardingDataAccess;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.Slow;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests snapshot replication between two unserved pools.
class PoolReplicationTest {
  private static final int BLOCK = 64 << 10;
  private static final int MIB = 1 << 20;

  @TempDir Path dir;

  private PoolFixture here;
  private PoolFixture there;

  /// A pool that is opened for each operation.
  private final class PoolFixture implements PoolConnector {
    private final Path directory;
    private final PoolStorageSystem system;
    private boolean readOnly;
    private Instant now = Instant.parse("2026-03-01T12:00:00Z");

    PoolFixture(String name, int dataBytes) throws IOException {
      directory = Files.createDirectory(dir.resolve(name));
      var options = PoolOptions.DEFAULT.withErrorIfNoSpace(true);
      ThinVolumeManager.create(
              PoolFiles.in(directory),
              new ThinVolumeManager.FormatOptions(BLOCK, dataBytes, 2 * MIB, options))
          .close();
      system = new PoolStorageSystem(name, this, dir.resolve("state"), () -> now, new Random(1));
    }

    @Override
    public PoolHandle connect() throws IOException {
      var files = PoolFiles.in(directory);
      return readOnly
          ? new PoolHandle(ThinVolumeManager.openReadOnly(files), NbdExportController.NONE)
          : PoolHandle.open(files);
    }

    @Override
    public List<String> options() {
      return List.of();
    }

    PlanOutcome apply(Change change) throws StorageException {
      return system.apply(system.plan(change), ProgressMonitor.none());
    }

    String pool() throws StorageException {
      return system.basicInventory().pools().getFirst().uuid();
    }

    Volume volume(String name) throws StorageException {
      return system.basicInventory().volume("pool/" + name).orElseThrow();
    }

    Volume snapshot(String name) throws StorageException {
      now = now.plusSeconds(60);
      apply(new Change.CreateSnapshot(volume("v").uuid(), name, null, true, true, new TreeSet<>()));
      return volume(name);
    }

    /// All that a volume holds.
    byte[] content(String name) throws IOException {
      try (var pool = connect();
          var device = pool.volumes().open(name)) {
        var bytes = new byte[(int) device.sizeBytes()];
        device.read(0, MemorySegment.ofArray(bytes));
        return bytes;
      }
    }

    private interface DeviceWriter {
      void to(BlockDevice device) throws IOException;
    }

    void change(DeviceWriter writing) throws IOException {
      try (var pool = connect();
          var device = pool.volumes().open("v")) {
        writing.to(device);
      }
    }

    void write(int offset, int length, Random random) throws IOException {
      var bytes = new byte[length];
      random.nextBytes(bytes);
      change(device -> device.write(offset, MemorySegment.ofArray(bytes)));
    }
  }

  @BeforeEach
  void makePools() throws Exception {
    here = new PoolFixture("here", 64 * MIB);
    there = new PoolFixture("there", 64 * MIB);
    here.apply(new Change.CreateVolume(here.pool(), "v", 12 * MIB, new TreeSet<>()));
  }

  private SnapshotCopyResult copy(Volume snapshot, ProgressMonitor progress)
      throws StorageException {
    return new SnapshotCopier(
            here.system,
            there.system,
            (on, change) -> on.apply(on.planFromCachedState(change), ProgressMonitor.none()))
        .copy(
            new SnapshotCopyRequest(
                snapshot.uuid(), there.pool(), snapshot.name(), new TreeSet<>(), "copies"),
            progress);
  }

  @Test
  void aSnapshotIsRescuedFromAReadOnlyPool() throws Exception {
    here.write(0, BLOCK, new Random(1));
    var snapshot = here.snapshot("s");
    here.readOnly = true;

    copy(snapshot, ProgressMonitor.none());

    assertThat(there.content("s")).isEqualTo(here.content("s"));
  }

  @SeededTest(seeds = 3)
  void copiesMatchTheirSnapshotsWhileTheVolumeChanges(Random random) throws Exception {
    var taken = new ArrayList<Volume>();
    for (int i = 0; i < 5; i++) {
      change(random, i);
      var snapshot = here.snapshot("s" + i);
      taken.add(snapshot);
      change(random, i); // writers do not wait for the copy

      var copied = copy(snapshot, ProgressMonitor.none());

      assertThat(copied.base()).isEqualTo(i == 0 ? Optional.empty() : Optional.of("s" + (i - 1)));
      for (var each : taken) {
        var copy = there.volume(each.name());
        assertThat(there.content(each.name())).isEqualTo(here.content(each.name()));
        assertThat(copy.isSnapshot()).isTrue();
        assertThat(copy.readOnly()).isTrue();
        assertThat(copy.sizeBytes()).isEqualTo(each.sizeBytes());
        assertThat(copy.data()).isEqualTo(each.data()); // what was trimmed takes no space there
        assertThat(copy.origin()).isEqualTo(here.volume("v").uuid());
        assertThat(VolumeTags.isIncompleteCopy(copy.tags())).isFalse();
      }
      assertThat(copy(snapshot, ProgressMonitor.none()).unchanged()).isTrue();
    }
  }

  /// Written, trimmed and larger, by what does not lie at whole blocks.
  private void change(Random random, int time) throws Exception {
    int size = (int) here.volume("v").sizeBytes();
    for (int i = 0; i < 3; i++) {
      int offset = random.nextInt(size);
      here.write(offset, 1 + random.nextInt(Math.min(size - offset, 3 * BLOCK)), random);
      int from = random.nextInt(size);
      here.change(device -> device.discard(from, random.nextInt(size - from)));
    }
    if (time == 2) {
      try (var pool = here.connect()) {
        pool.volumes().resize("v", size + 512L * (1 + random.nextInt(3000)));
      }
    }
  }

  @Test
  @Slow
  void interruptedCopyIsResumed() throws Exception {
    here.write(0, MIB, new Random(1));
    copy(here.snapshot("first"), ProgressMonitor.none());
    here.write(0, 12 * MIB, new Random(2));
    var second = here.snapshot("second");
    var stopped = new AtomicBoolean();
    var stoppedOnTheWay =
        new ProgressMonitor() {
          @Override
          public void report(String what, long done, long total) {
            stopped.set(done > 0);
          }

          @Override
          public boolean isCancelled() {
            return stopped.get();
          }
        };

    assertThatThrownBy(() -> copy(second, stoppedOnTheWay)).isInstanceOf(Cancelled.class);

    var begun = there.volume("second");
    assertThat(begun.isSnapshot()).isFalse();
    assertThat(VolumeTags.copyBaseIn(begun.tags())).contains(here.volume("first").uuid());
    assertThat(there.content("first")).isEqualTo(here.content("first"));

    var copied = copy(second, ProgressMonitor.none());

    assertThat(copied.volume()).isEqualTo(begun.uuid());
    assertThat(there.content("second")).isEqualTo(here.content("second"));
    assertThat(there.volume("second").isSnapshot()).isTrue();
  }

  @Test
  void aCopyIsASnapshotLikeAnyOther() throws Exception {
    here.write(0, MIB, new Random(1));
    copy(here.snapshot("s"), ProgressMonitor.none());
    var uuid = there.volume("s").uuid();
    there.apply(new Change.CreateClone(uuid, "back", true, new TreeSet<>()));
    assertThat(there.content("back")).isEqualTo(here.content("s"));
    assertThatThrownBy(() -> there.apply(new Change.Purge(uuid))).isInstanceOf(Refused.class);
    there.apply(new Change.Trash(uuid, Duration.ZERO));
    there.apply(new Change.Purge(uuid));
    assertThat(there.system.basicInventory().volume(uuid)).isEmpty();
  }

  /// The unwritten part of a new block would expose deleted data.
  @Test
  void aPoolThatDoesNotZeroNewBlocksTakesNoCopies() throws Exception {
    try (var pool = there.connect()) {
      pool.volumes().setOptions(pool.volumes().options().withZeroNewBlocks(false));
    }
    here.write(0, 1, new Random(1));
    var snapshot = here.snapshot("s");
    assertThatThrownBy(() -> copy(snapshot, ProgressMonitor.none()))
        .isInstanceOf(Refused.class)
        .hasMessageContaining("enable-zeroing");
  }

  @Test
  void onlyIncompleteCopiesAreWritableAndCanBeAborted() throws Exception {
    var all = List.of(new VolumeRange(0, MIB));
    assertThatThrownBy(() -> here.system.data().open(here.volume("v").uuid(), all, true))
        .isInstanceOf(Refused.class)
        .hasMessageContaining("not an incomplete copy");
    var begin =
        new Change.BeginCopy(
            there.pool(), "c", 2 * MIB, null, "snapshot", "volume", there.now, new TreeSet<>());
    there.apply(begin);
    var uuid = there.volume("c").uuid();
    assertThatThrownBy(() ->
            there.apply(
                new Change.BeginCopy(
                    there.pool(), "d", MIB, uuid, "next", "volume", there.now, new TreeSet<>())))
        .isInstanceOf(Refused.class)
        .hasMessageContaining("incomplete copy");
    try (var parts = there.system.data().open(uuid, all, true)) {
      parts.write(0, ByteBuffer.wrap(new byte[] {1}));
      // The agent polls the pool concurrently, and its files can be open only once.
      assertThat(there.volume("c").data().usedBytes()).isEqualTo(BLOCK);
      assertThatThrownBy(() -> there.apply(new Change.CompleteCopy(uuid)))
          .isInstanceOf(StorageException.Busy.class);
      parts.zero();
    }
    assertThat(there.volume("c").data().usedBytes()).isZero();
    there.apply(new Change.Purge(uuid));
    assertThat(there.system.basicInventory().volume(uuid)).isEmpty();
  }

  @SeededTest(seeds = 3, nightly = 50)
  void recordedDigestsAreEqualOnlyForEqualData(Random random) throws IOException {
    here.write(0, 2 * MIB, random);
    var snapshot = here.snapshot("first");
    var copy = copy(snapshot, ProgressMonitor.none()).volume();
    int changed = random.nextInt(2 * MIB);
    here.write(changed, 1, random);
    var now = here.content("v");
    var before = here.content("first");

    for (int i = 0; i < 20; i++) {
      int begin = random.nextInt(changed / 4096 + 1) * 4096;
      int end = begin + random.nextInt(1, 2 * MIB / 4096 - begin / 4096 + 1) * 4096;
      var range = List.of(new VolumeRange(begin, end - begin));
      var copied = there.system.data().recordedDigest(copy, range);

      assertThat(copied)
          .isPresent()
          .isEqualTo(here.system.data().recordedDigest(snapshot.uuid(), range));
      assertThat(copied.equals(here.system.data().recordedDigest(here.volume("v").uuid(), range)))
          .isEqualTo(Arrays.equals(now, begin, end, before, begin, end));
    }
    assertThat(there.system.data().recordedDigest(copy, List.of(new VolumeRange(MIB, 2 * MIB))))
        .isEmpty();
    assertThat(there.system.data().recordedDigest(copy, List.of(new VolumeRange(512, 4096))))
        .isEmpty();
  }

  @Test
  void aCopyReadsItsDataOnce() throws IOException {
    here.write(0, 2 * MIB, new Random(1));
    var snapshot = here.snapshot("first");
    var opened = new ArrayList<Boolean>();
    UnaryOperator<StorageSystem> watched =
        pool ->
            new ForwardingStorageSystem(pool) {
              @Override
              public VolumeDataAccess data() {
                return new ForwardingDataAccess(system) {
                  @Override
                  public VolumeRangeChannel open(
                      String volume, List<VolumeRange> parts, boolean writable)
                      throws StorageException {
                    opened.add(writable);
                    return super.open(volume, parts, writable);
                  }
                };
              }
            };

    var _ =
        new SnapshotCopier(
                watched.apply(here.system),
                watched.apply(there.system),
                (on, change) -> on.apply(on.plan(change), ProgressMonitor.none()))
            .copy(
                new SnapshotCopyRequest(
                    snapshot.uuid(), there.pool(), "first", new TreeSet<>(), "copies"),
                ProgressMonitor.none());

    assertThat(opened).containsExactly(false, true);
  }

  @Test
  void aCopyThatReplacesItsSourceFindsAWriteThatTheDiskLost() throws IOException {
    here.write(0, 2 * MIB, new Random(1));
    var request =
        new SnapshotCopyRequest(
            here.snapshot("first").uuid(),
            there.pool(),
            "first",
            new TreeSet<>(),
            "copies",
            VerificationDepth.DISKS);
    var isLosing = new AtomicBoolean(true);
    var copier =
        new SnapshotCopier(
            here.system,
            there.system,
            (on, change) -> {
              var outcome = on.apply(on.plan(change), ProgressMonitor.none());
              if (change instanceof Change.SealCopy && isLosing.getAndSet(false)) {
                zeroFirstBlockOfDisk(there);
              }
              return outcome;
            });

    assertThatThrownBy(() -> copier.copy(request, ProgressMonitor.none()))
        .hasMessageContaining("differed from its source and was deleted");
    var _ = copier.copy(request, ProgressMonitor.none());

    assertThat(there.content("first")).isEqualTo(here.content("first"));
  }

  private static void zeroFirstBlockOfDisk(PoolFixture pool) {
    try (var data = new RandomAccessFile(PoolFiles.in(pool.directory).data().toFile(), "rw")) {
      data.write(new byte[BLOCK]);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
