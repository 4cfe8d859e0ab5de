package io.lumeo.lvm.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Message;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.StoreSize;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanJournal;
import io.lumeo.storage.plan.PlanJournalEntry;
import io.lumeo.testing.RecordSamples;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that every kind of condition round-trips through the journal.
class JournalTest {
  private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");
  private static final TreeSet<String> TAGS = new TreeSet<>(Set.of("a=b", "c"));

  @TempDir Path directory;

  private static final Change CHANGE =
      new Change.CreateSnapshot("v", "n", new StoreSize.OfOrigin(20), true, false, TAGS);

  private static final List<PlanStepCondition> CONDITIONS =
      RecordSamples.of(PlanStepCondition.class);

  @Test
  void everyConditionHasADescription() {
    assertThat(CONDITIONS).allSatisfy(c -> assertThat(c.description()).isNotBlank());
  }

  @Test
  void entriesRoundTrip() throws StorageException {
    var journal = new PlanJournal<>(directory, LvmPlanStep.class);
    var written = new ArrayList<PlanJournalEntry<LvmPlanStep>>();
    for (int i = 0; i < 3; i++) {
      var entry =
          entry(i)
              .withState(0, PlanJournalEntry.StepState.DONE)
              .withState(1, PlanJournalEntry.StepState.BEGUN);
      journal.write(entry);
      written.add(entry);
    }
    for (var entry : written) {
      assertThat(new PlanJournal<>(directory, LvmPlanStep.class).loadForResume(entry.id()))
          .contains(entry);
    }
    assertThat(written.getFirst().toUnfinishedPlan().stepsDone()).isEqualTo(1);
  }

  private static PlanJournalEntry<LvmPlanStep> entry(int number) {
    var steps = new ArrayList<LvmPlanStep>();
    for (var condition : CONDITIONS) {
      steps.add(
          LvmPlanStep.of(Message.of("do \"it\""), List.of("lvm", "x\ny"), condition)
              .withInput("input\n")
              .withUndo(List.of("lvm", "back"))
              .withPreconditions(condition, condition)
              .withSuccessCodes(0, 1)
              .withTimeout(Duration.ofSeconds(3)));
    }
    steps.add(LvmPlanStep.harmless(Message.of("look"), List.of("true")));
    var plan =
        new Plan(
            PlanId.generate(NOW.plusSeconds(number), new Random(number)).text(),
            "host",
            CHANGE,
            "g",
            12,
            List.of("p"),
            steps.stream()
                .map(step -> new Plan.Step(step.title(), step.arguments(), step.undo()))
                .toList(),
            List.of("e"),
            List.of("n"));
    return PlanJournalEntry.begin(new ExecutablePlan<>(plan, TAGS, steps), NOW);
  }
}
