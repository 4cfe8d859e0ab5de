package io.lumeo.storage.content;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryTest;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PoolLockManager;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CloneBasedInspectorTest {
  private static final PlanId ID = PlanId.generate(Instant.EPOCH, new Random(1));
  private static final SnapshotInspectionReport RESULT =
      new SnapshotInspectionReport(List.of(), List.of());
  private static final SnapshotInspectionRequest REQUEST =
      new SnapshotInspectionRequest("s", true, List.of(), Map.of(), List.of(), null);

  @TempDir Path directory;
  private final List<String> cleaned = new ArrayList<>();
  private boolean hasClone;

  @Test
  void theCloneExistsOnlyDuringTheInspection() throws StorageException {
    var inspector =
        inspector((_, clone, _, _) -> {
          assertThat(clone.tags()).contains(VolumeTags.VERIFY);
          return RESULT;
        });
    assertThat(inspector.inspect(REQUEST, ProgressMonitor.none())).isEqualTo(RESULT);
    assertThat(hasClone).isFalse();
  }

  @Test
  void theCloneIsRemovedAfterAFailure() {
    var inspector =
        inspector((_, _, _, _) -> {
          throw new Refused("no");
        });
    assertThatThrownBy(() -> inspector.inspect(REQUEST, ProgressMonitor.none())).hasMessage("no");
    assertThat(hasClone).isFalse();
  }

  @Test
  void theCloneOfAKilledProcessIsFoundAndRemoved() throws StorageException {
    hasClone = true;
    var inspector = inspector((_, _, _, _) -> RESULT);
    var leftover = inspector.leftovers().getFirst();
    assertThat(CloneBasedInspector.isLeftover(leftover)).isTrue();
    inspector.removeLeftover(leftover);
    assertThat(cleaned).containsExactly(ID.text());
    assertThat(inspector.removeLeftover(leftover))
        .isEqualTo(PlanOutcome.alreadyFinished(ID.text()));
  }

  private CloneBasedInspector inspector(CloneBasedInspector.CloneViewer viewer) {
    return new CloneBasedInspector(
        new OneCloneSystem(),
        viewer,
        cleaned::add,
        new PoolLockManager(directory.resolve("locks")),
        () -> ID);
  }

  private final class OneCloneSystem implements StorageSystem {
    @Override
    public String name() {
      return "test";
    }

    @Override
    public Inventory inventory() {
      var tags = new TreeSet<>(Set.of(VolumeTags.VERIFY, VolumeTags.planTag(ID)));
      var clone =
          new Volume(
              "c",
              "c",
              "p-1",
              Volume.Kind.THIN,
              512,
              null,
              null,
              "s",
              null,
              tags,
              true,
              false,
              false,
              null,
              HealthStatus.ok(),
              Set.of());
      return (hasClone ? InventoryTest.names(clone) : InventoryTest.names()).inventory();
    }

    @Override
    public Plan plan(Change change) {
      return new Plan(
          ID.text(), name(), change, "p-1", 1, List.of(), List.of(), List.of(), List.of());
    }

    @Override
    public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
      plan.checkBelongsTo(name());
      plan.checkSameAs(plan(plan.change()));
      hasClone = plan.change() instanceof Change.CreateClone;
      return new PlanOutcome(plan.id(), PlanOutcome.Result.DONE, List.of(), List.of(), List.of());
    }

    @Override
    public SystemMonitoring monitoring() {
      throw new AssertionError();
    }
  }
}
