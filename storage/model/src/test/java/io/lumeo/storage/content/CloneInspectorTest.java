package io.lumeo.storage.content;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryTest;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.Health;
import io.lumeo.storage.naming.OwnTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ChangeLocks;
import io.lumeo.storage.plan.Outcome;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.UnfinishedPlan;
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

class CloneInspectorTest {
  private static final PlanId ID = PlanId.at(Instant.EPOCH, new Random(1));
  private static final Inspection RESULT = new Inspection(List.of(), List.of());
  private static final InspectionRequest REQUEST =
      new InspectionRequest("s", true, List.of(), Map.of(), List.of(), null);

  @TempDir Path directory;
  private final List<String> cleaned = new ArrayList<>();
  private boolean hasClone;

  @Test
  void theCloneExistsOnlyDuringTheInspection() throws StorageFailure {
    var inspector =
        inspector((_, clone, _, _) -> {
          assertThat(clone.tags()).contains(OwnTags.VERIFY);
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
  void theCloneOfAKilledProcessIsFoundAndRemoved() throws StorageFailure {
    hasClone = true;
    var inspector = inspector((_, _, _, _) -> RESULT);
    var leftover = inspector.leftovers().getFirst();
    assertThat(CloneInspector.isLeftover(leftover)).isTrue();
    inspector.removeLeftover(leftover);
    assertThat(cleaned).containsExactly(ID.text());
    assertThat(inspector.removeLeftover(leftover)).isEqualTo(Outcome.ended(ID.text()));
  }

  private CloneInspector inspector(CloneInspector.Viewer viewer) {
    return new CloneInspector(
        new OneCloneSystem(),
        viewer,
        cleaned::add,
        new ChangeLocks(directory.resolve("locks")),
        () -> ID);
  }

  private final class OneCloneSystem implements StorageSystem {
    @Override
    public String name() {
      return "test";
    }

    @Override
    public Inventory inventory() {
      var tags = new TreeSet<>(Set.of(OwnTags.VERIFY, OwnTags.run(ID)));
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
              Health.ok(),
              Set.of());
      return (hasClone ? InventoryTest.names(clone) : InventoryTest.names()).inventory();
    }

    @Override
    public Plan plan(Change change) {
      return new Plan(
          ID.text(), name(), change, "p-1", 1, List.of(), List.of(), List.of(), List.of());
    }

    @Override
    public Outcome apply(Plan plan, ProgressMonitor progress) throws StorageFailure {
      plan.checkMadeBy(name());
      plan.checkSameAs(plan(plan.change()));
      hasClone = plan.change() instanceof Change.CreateClone;
      return new Outcome(plan.id(), Outcome.Result.DONE, List.of(), List.of(), List.of());
    }

    @Override
    public List<UsageSample> usage() {
      return List.of();
    }

    @Override
    public List<UnfinishedPlan> unfinished() {
      return List.of();
    }

    @Override
    public Outcome finish(UnfinishedPlan plan, ProgressMonitor progress) {
      throw new AssertionError();
    }

    @Override
    public Inspection inspect(InspectionRequest request, ProgressMonitor progress) {
      throw new AssertionError();
    }
  }
}
