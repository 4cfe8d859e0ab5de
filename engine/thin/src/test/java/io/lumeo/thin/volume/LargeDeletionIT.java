package io.lumeo.thin.volume;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.ThinTools;
import io.lumeo.thin.NullDataDevice;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.SimulatedPoolClock;
import io.lumeo.thin.ThinDeviceId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests incremental deletion and rollback of large volumes: progress reports, concurrent
/// operations, and resumption after an interruption.
class LargeDeletionIT {
  private static final long BLOCK = 64 << 10;
  private static final int BLOCKS = 60_000;
  private static final int LARGE = 50_000;

  @TempDir private Path directory;

  private PoolFiles files;
  private ThinVolumeManager volumes;

  @BeforeEach
  void createALargeVolume() throws IOException {
    files = PoolFiles.in(Files.createDirectory(directory.resolve("pool")));
    var format =
        new ThinVolumeManager.FormatOptions(
            BLOCK, BLOCKS * BLOCK, 8 << 20, PoolOptions.DEFAULT.withErrorIfNoSpace(true));
    ThinVolumeManager.create(files, format, new SimulatedPoolClock()).close();
    volumes = open(files);
    volumes.createVolume("large", BLOCKS * BLOCK, Set.of(), null, null);
    volumes.createVolume("small", BLOCKS * BLOCK, Set.of(), null, null);
    write("large", 0, LARGE);
    write("small", 0, 10);
  }

  /// The data content is irrelevant here.
  private static ThinVolumeManager open(PoolFiles files) throws IOException {
    return ThinVolumeManager.open(
        files,
        FileDevice.open(files.metadata(), FileDevice.AccessMode.READ_WRITE),
        new NullDataDevice(BLOCKS * BLOCK),
        null,
        new SimulatedPoolClock());
  }

  private void write(String name, int first, int count) throws IOException {
    var block = MemorySegment.ofArray(new byte[(int) BLOCK]);
    try (var device = volumes.open(name)) {
      for (int i = first; i < first + count; i++) {
        device.write(i * BLOCK, block);
      }
      device.flush();
    }
  }

  @AfterEach
  void closeAndCheck() throws IOException {
    volumes.close();
    assertConsistent(files);
  }

  private static void assertConsistent(PoolFiles files) throws IOException {
    assertThat(ThinVolumeManager.check(files, PoolProgressMonitor.NONE).problems()).isEmpty();
    ThinTools.expectClean(files.metadata());
  }

  private List<String> names() {
    return names(volumes);
  }

  private static List<String> names(ThinVolumeManager of) {
    return of.list().stream().map(ThinVolume::name).toList();
  }

  /// Records the reported progress, and runs an action at each step.
  private static final class ProgressRecorder implements PoolProgressMonitor {
    final List<Long> done = new ArrayList<>();
    private final Step step;

    interface Step {
      boolean take(int number) throws Exception;
    }

    ProgressRecorder(Step step) {
      this.step = step;
    }

    @Override
    public boolean update(long now, long total) {
      assertThat(now).isBetween(0L, total);
      done.add(now);
      try {
        return step.take(done.size());
      } catch (Exception e) {
        throw new AssertionError("step " + done.size(), e);
      }
    }
  }

  @Test
  void othersAreServedWhileItIsDeleted() throws IOException {
    // The first report precedes all work and is made under the lock.
    var steps =
        new ProgressRecorder(number ->
            number == 1
                || CompletableFuture.supplyAsync(() -> useOthers(number))
                    .get(TestTimeouts.HANG.toSeconds(), TimeUnit.SECONDS));
    volumes.delete("large", steps);
    assertThat(steps.done).hasSizeGreaterThan(4).isSorted();
    assertThat(names()).startsWith("small").doesNotContain("large");
    assertThat(volumes.status().dataUsedBlocks()).isEqualTo(10 + steps.done.size() - 1);
  }

  /// A thread that waits for the id gets it before the deletion returns.
  @Test
  void immediatelyReusedIdIsNotDeleted() throws Exception {
    var id = volumes.get("large").id();
    var next = new CompletableFuture<Void>();
    Thread.ofPlatform().start(() -> next.completeAsync(() -> takeNumber(id), Runnable::run));
    volumes.delete("large", PoolProgressMonitor.NONE);
    next.get(TestTimeouts.HANG.toSeconds(), TimeUnit.SECONDS);
    assertThat(names()).containsExactlyInAnyOrder("small", "thin-" + id);
    volumes.close();
    volumes = open(files);
    assertThat(names()).containsExactlyInAnyOrder("small", "thin-" + id);
  }

  private @Nullable Void takeNumber(ThinDeviceId id) {
    while (true) {
      try {
        volumes.message("create_thin " + id);
        return null;
      } catch (StorageException.AlreadyExists notYet) {
        Thread.onSpinWait();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private boolean useOthers(int number) {
    try {
      assertThat(names()).doesNotContain("large");
      volumes.createSnapshot("s" + number, "small", Set.of());
      write("small", 100 + number, 1);
      volumes.createVolume("large", BLOCK, Set.of(), null, null);
      volumes.delete("large", PoolProgressMonitor.NONE);
      return true;
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void interruptedDeletionCompletesAtTheNextOpen() throws IOException {
    var cut = new ArrayList<PoolFiles>();
    var steps =
        new ProgressRecorder(number -> {
          if (number > 1) {
            volumes.flush();
            cut.add(copy("cut" + number));
          }
          return true;
        });
    volumes.delete("large", steps);
    assertThat(cut).hasSizeGreaterThan(3);
    var beforeItsEndWasWrittenDown = copy("after");
    Files.copy(cut.getFirst().catalog(), beforeItsEndWasWrittenDown.catalog(), REPLACE_EXISTING);
    cut.add(beforeItsEndWasWrittenDown);
    for (var pool : cut) {
      assertAllReclaimed(pool, 10);
    }
  }

  private PoolFiles copy(String name) throws IOException {
    var copy = PoolFiles.in(Files.createDirectory(directory.resolve(name)));
    Files.copy(files.metadata(), copy.metadata());
    Files.copy(files.catalog(), copy.catalog());
    return copy;
  }

  private static void assertAllReclaimed(PoolFiles pool, long expectedBlocks) throws IOException {
    try (var found = open(pool)) {
      assertThat(names(found)).doesNotContain("large").noneMatch(name -> name.startsWith("thin-"));
      assertThat(found.status().dataUsedBlocks()).isEqualTo(expectedBlocks);
    }
    assertConsistent(pool);
  }

  @Test
  void canceledReclaimResumesWithTheNextCall() throws IOException {
    volumes.delete("large", new ProgressRecorder(number -> number < 3));
    assertThat(names()).containsExactly("small");
    assertThat(volumes.status().dataUsedBlocks()).isBetween(1_000L, LARGE - 1_000L);

    volumes.reclaim(PoolProgressMonitor.NONE);
    assertThat(volumes.status().dataUsedBlocks()).isEqualTo(10);
    assertThat(volumes.status().deviceCount()).isEqualTo(1);
  }

  /// Pool messages address devices by id, including deleted ones that are not yet reclaimed.
  @Test
  void deviceThatReusesADeletedIdKeepsItsData() throws IOException {
    var number = volumes.get("large").id();
    volumes.delete("large", new ProgressRecorder(step -> step < 3));
    volumes.message("delete " + number);
    volumes.message("create_thin " + number);

    volumes.reclaim(PoolProgressMonitor.NONE);

    assertThat(names()).containsExactlyInAnyOrder("small", "thin-" + number);
  }

  /// The snapshot shares the first half of the leaves; those are not touched.
  @Test
  void blocksSharedWithASnapshotAreKept() throws IOException {
    volumes.createSnapshot("s", "large", Set.of());
    write("large", LARGE / 2, LARGE / 10);
    assertThat(volumes.status().dataUsedBlocks()).isEqualTo(10 + LARGE + LARGE / 10);
    volumes.delete("large", PoolProgressMonitor.NONE);
    assertThat(names()).containsExactly("small", "s");
    assertThat(volumes.status().dataUsedBlocks()).isEqualTo(10 + LARGE);
    assertThat(volumes.usage("s", PoolProgressMonitor.NONE).exclusiveBytes())
        .isEqualTo(LARGE * BLOCK);
  }

  @Test
  void rolledBackContentIsReclaimedIncrementally() throws IOException {
    volumes.createSnapshot("s", "small", Set.of());
    volumes.createClone("work", "s", Set.of());
    write("work", 0, 9_000);
    volumes.delete("large", PoolProgressMonitor.NONE);
    write("work", 9_000, 31_000);
    long snapshotOnly = 10;

    var work = volumes.get("work");
    volumes.rollback(work.id(), volumes.get("s").id());
    assertThat(names()).containsExactly("small", "s", "work");
    assertThat(volumes.status().dataUsedBlocks()).isGreaterThan(40_000);
    assertAllReclaimed(copy("rolled-back"), snapshotOnly);

    var steps = new ProgressRecorder(_ -> true);
    volumes.reclaim(steps);
    assertThat(steps.done).hasSizeGreaterThan(3);
    assertThat(volumes.status().dataUsedBlocks()).isEqualTo(snapshotOnly);
    assertThat(volumes.details(work).orElseThrow().mappedBlocks()).isEqualTo(10);
  }
}
