package io.lumeo.pools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.pools.FaultInjectingPool.Fault;
import io.lumeo.pools.FaultInjectingPool.SimulatedCrash;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionReport.CheckOutcome;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome.Result;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the inspection of a snapshot through a temporary clone.
class PoolInspectionTest {
  private static final SnapshotInspectionReport CLEAN =
      new SnapshotInspectionReport(List.of(new CheckOutcome("look", true, "")), List.of());

  @TempDir Path directory;

  private final FakeHost host = new FakeHost();
  private FaultInjectingPool pool;
  private PoolStorageSystem system;
  private int seed = 10; // no two processes name their plans alike
  private SnapshotInspectionRequest request;

  /// A host that reads the first byte of what it is shown.
  private final class FakeHost implements FileSystemInspector {
    private final List<Integer> seen = new ArrayList<>();
    private final List<String> taken = new ArrayList<>();
    private boolean fails;

    @Override
    public SnapshotInspectionReport inspect(
        String inspection,
        BlockDevice device,
        SnapshotInspectionRequest wanted,
        ProgressMonitor progress)
        throws IOException {
      assertThat(another().recovery().unfinishedPlans())
          .as("others see that somebody is at it")
          .isEmpty();
      if (fails) {
        throw new CommandFailed("nbdfuse is not there");
      }
      assertThat(another().inventory().volumes())
          .anyMatch(it -> it.tags().containsAll(List.of(VolumeTags.VERIFY, VolumeTags.CLONE)));
      var first = new byte[1];
      device.read(0, MemorySegment.ofArray(first));
      seen.add((int) first[0]);
      return CLEAN;
    }

    @Override
    public void removeLeftover(String inspection) {
      taken.add(inspection);
    }
  }

  @BeforeEach
  void make() throws Exception {
    pool = new FaultInjectingPool(directory);
    system = another();
    pool.createUnmanaged("v");
    pool.write("v", 5);
    request =
        new SnapshotInspectionRequest(
            pool.snapshot("v", "s"), true, List.of(), Map.of(), List.of(), null);
    pool.write("v", 6);
  }

  @AfterEach
  void close() throws IOException {
    pool.close();
  }

  private PoolStorageSystem another() {
    return new PoolStorageSystem(
        "pool",
        pool,
        host,
        directory.resolve("state"),
        () -> FaultInjectingPool.NOW,
        new Random(seed++));
  }

  private List<String> names() throws StorageException {
    return system.inventory().volumes().stream().map(Volume::name).toList();
  }

  @Test
  void hostSeesSnapshotContent() throws Exception {
    assertThat(system.data().inspect(request, ProgressMonitor.none())).isEqualTo(CLEAN);
    assertThat(host.seen).containsExactly(5);
    assertThat(pool.read("s")).isEqualTo(5);
    assertThat(names()).containsExactlyInAnyOrder("v", "s");
    assertThat(system.recovery().unfinishedPlans()).isEmpty();
  }

  @Test
  void failedInspectionLeavesNothing() throws Exception {
    host.fails = true;
    assertThatThrownBy(() -> system.data().inspect(request, ProgressMonitor.none()))
        .isInstanceOf(CommandFailed.class);
    assertThat(names()).containsExactlyInAnyOrder("v", "s");
  }

  @Test
  void fullPoolCanBeInspected() throws Exception {
    pool.volumes.createVolume("big", 32 * FaultInjectingPool.MIB, Set.of(), null, null);
    try (var big = pool.volumes.open("big")) {
      var tooMuch = MemorySegment.ofArray(new byte[32 << 20]).fill((byte) 1);
      assertThatThrownBy(() -> big.write(0, tooMuch))
          .isInstanceOf(StorageException.OutOfSpace.class);
    }
    var clone = new Change.CreateClone(request.snapshot(), "c", true, FaultInjectingPool.tags());
    assertThatThrownBy(() -> system.plan(clone)).isInstanceOf(StorageException.OutOfSpace.class);

    assertThat(system.data().inspect(request, ProgressMonitor.none())).isEqualTo(CLEAN);
    assertThat(host.seen).containsExactly(5);
    assertThat(names()).containsExactlyInAnyOrder("v", "s", "big");
  }

  @Test
  void aSnapshotThatIsGoneIsNotFound() {
    var gone = new SnapshotInspectionRequest("gone", true, List.of(), Map.of(), List.of(), null);
    assertThatThrownBy(() -> system.data().inspect(gone, ProgressMonitor.none()))
        .isInstanceOf(NotFound.class);
  }

  @Test
  void unsupportedInspectionGivesAdvice() {
    assertThatThrownBy(() -> pool.system.data().inspect(request, ProgressMonitor.none()))
        .isInstanceOf(Unsupported.class)
        .hasMessageContaining("mount-volume");
  }

  @Test
  void leftoversOfAKilledInspectionAreRemoved() throws Exception {
    pool.injectFaultAt(1, Fault.DIES_BEFORE);
    assertThatThrownBy(() -> system.data().inspect(request, ProgressMonitor.none()))
        .isInstanceOf(SimulatedCrash.class);
    pool.clearFault();
    assertThat(names()).hasSize(3);

    var restarted = another();
    assertThat(restarted.recovery().unfinishedPlans(restarted.inventory()))
        .hasSize(1)
        .allMatch(left -> left.plan().change() instanceof Change.Purge);
    for (var left : restarted.recovery().unfinishedPlans()) {
      restarted.recovery().resume(left, ProgressMonitor.none());
    }
    assertThat(host.taken).hasSize(1);
    assertThat(names()).containsExactlyInAnyOrder("v", "s");
    assertThat(restarted.recovery().unfinishedPlans()).isEmpty();
    assertThat(restarted.recovery().unfinishedPlans(restarted.inventory())).isEmpty();
  }

  @Test
  void aCloneThatIsGoneNeedsNoRemoval() throws Exception {
    pool.injectFaultAt(1, Fault.DIES_BEFORE);
    assertThatThrownBy(() -> system.data().inspect(request, ProgressMonitor.none()))
        .isInstanceOf(SimulatedCrash.class);
    pool.clearFault();
    var left = another().recovery().unfinishedPlans().getLast();
    assertThat(another().recovery().resume(left, ProgressMonitor.none()).result())
        .isEqualTo(Result.DONE);
    assertThat(another().recovery().resume(left, ProgressMonitor.none()).result())
        .isEqualTo(Result.UNCHANGED);
  }
}
