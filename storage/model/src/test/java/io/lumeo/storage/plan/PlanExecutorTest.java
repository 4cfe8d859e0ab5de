package io.lumeo.storage.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.PartiallyApplied;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.block.StorageException.TimedOut;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.plan.PlanJournalEntry.StepState;
import io.lumeo.storage.plan.PlanOutcome.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests plan execution on a fake system: a set of strings to which each step adds one.
class PlanExecutorTest {
  private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");

  @TempDir Path directory;

  private final FakeStepRunner shelf = new FakeStepRunner();

  /// The behavior of a step.
  private enum Kind {
    PLAIN,
    /// Cannot be undone.
    IRREVERSIBLE,
    HARMLESS,
    /// Has no observable effect.
    REPEATED,
    BACKUP
  }

  private record FakeStep(String text, Kind kind) {}

  /// A set of strings with injectable failures.
  private static final class FakeStepRunner implements PlanStepRunner<FakeStep> {
    private final Set<String> items = new TreeSet<>();
    private String failing = "";
    private String hanging = "";
    private String hindered = "";
    private String stuck = "";
    private boolean emptied;
    private List<String> pending = List.of();

    @Override
    public void refresh() {
      // The state is always current.
    }

    @Override
    public boolean isRerunOnResume(FakeStep step) {
      return step.kind() == Kind.REPEATED;
    }

    @Override
    public boolean isReversible(FakeStep step) {
      return step.kind() == Kind.PLAIN;
    }

    @Override
    public boolean needsNoUndo(FakeStep step) {
      return step.kind() == Kind.HARMLESS || step.kind() == Kind.BACKUP;
    }

    @Override
    public Optional<String> backup(FakeStep step) {
      return step.kind() == Kind.BACKUP ? Optional.of("/" + step.text()) : Optional.empty();
    }

    @Override
    public boolean isDone(FakeStep step) {
      return !isRerunOnResume(step) && items.contains(step.text());
    }

    @Override
    public boolean hasVisibleEffect(FakeStep step) {
      return isDone(step) || items.contains("half " + step.text());
    }

    @Override
    public Optional<String> blockingReason(FakeStep step) {
      return step.text().equals(hindered) ? Optional.of("it is in the way") : Optional.empty();
    }

    @Override
    public boolean isObsolete() {
      return emptied;
    }

    @Override
    public void run(FakeStep step, ProgressMonitor progress)
        throws StepFailedException, StorageException {
      if (step.text().equals(failing)) {
        items.add("half " + step.text());
        throw new StepFailedException(new CommandFailed("no " + step.text()));
      }
      items.add(step.text());
      if (step.text().equals(hanging)) {
        throw new TimedOut(step.text() + " did not end");
      }
    }

    @Override
    public void rollBack(FakeStep step) throws StorageException {
      if (step.text().equals(stuck)) {
        throw new PartiallyApplied(step.text() + " stays", new CommandFailed("stuck"));
      }
      items.remove(step.text());
      items.remove("half " + step.text());
    }

    @Override
    public Collection<String> createdVolumes() {
      return List.of("made");
    }

    @Override
    public List<String> effects() {
      return List.of("there are more words");
    }

    @Override
    public List<String> pending() {
      return pending;
    }
  }

  private PlanJournal<FakeStep> journal() {
    return new PlanJournal<>(directory, FakeStep.class);
  }

  private static PlanJournalEntry<FakeStep> entry(FakeStep... steps) {
    return entry(new Change.Trim("v"), steps);
  }

  private static PlanJournalEntry<FakeStep> entry(Change change, FakeStep... steps) {
    var plan =
        new Plan(
            PlanId.generate(NOW, new Random(1)).text(),
            "shelf",
            change,
            "pool",
            3,
            List.of("p"),
            List.of(steps).stream()
                .map(step -> new Plan.Step(step.text(), List.of("put"), List.of("take")))
                .toList(),
            List.of("it is longer"),
            List.of("n"));
    return PlanJournalEntry.begin(
        new ExecutablePlan<>(plan, new TreeSet<>(Set.of("v")), List.of(steps)), NOW);
  }

  private PlanExecutor<FakeStep> execution(PlanJournalEntry<FakeStep> entry) {
    return new PlanExecutor<>(shelf, journal(), ProgressMonitor.none(), entry);
  }

  private static FakeStep plain(String text) {
    return new FakeStep(text, Kind.PLAIN);
  }

  private static FakeStep irreversible(String text) {
    return new FakeStep(text, Kind.IRREVERSIBLE);
  }

  @Test
  void runsStepsInOrderAndReportsTheOutcome() throws StorageException {
    var outcome =
        execution(entry(new FakeStep("kept", Kind.BACKUP), plain("a"), irreversible("b"))).run();
    assertThat(outcome.result()).isEqualTo(Result.DONE);
    assertThat(outcome.volumes()).containsExactly("made", "v");
    assertThat(outcome.effects()).containsExactly("it is longer", "there are more words");
    assertThat(outcome.backup()).isEqualTo("/kept");
    assertThat(shelf.items).containsExactlyInAnyOrder("kept", "a", "b");
    assertThat(journal().unfinished()).isEmpty();
  }

  @Test
  void deferredEffectsGiveADelayedResult() throws StorageException {
    shelf.pending = List.of("when nobody looks");
    var outcome = execution(entry(plain("a"))).run();
    assertThat(outcome.result()).isEqualTo(Result.DELAYED);
    assertThat(outcome.pending()).containsExactly("when nobody looks");
  }

  @Test
  void aFailedStepRollsBackEarlierSteps() throws StorageException {
    shelf.failing = "b";
    assertThatThrownBy(() -> execution(entry(plain("a"), plain("b"), plain("c"))).run())
        .isInstanceOf(CommandFailed.class)
        .hasMessage("no b");
    assertThat(shelf.items).isEmpty();
    assertThat(journal().unfinished()).isEmpty();
  }

  @Test
  void irreversibleStepsStayUntilThePlanIsResumed() throws StorageException {
    var entry = entry(irreversible("a"), plain("b"));
    shelf.hindered = "b";
    assertThatThrownBy(() -> execution(entry).run())
        .isInstanceOf(PartiallyApplied.class)
        .hasMessageContaining("could not b: it is in the way; check shelf, then plan again");
    var left = journal().loadForResume(entry.id()).orElseThrow();
    assertThat(left.toUnfinishedPlan().stepsDone()).isEqualTo(1);
    assertThatThrownBy(() -> execution(left).resume()).isInstanceOf(PartiallyApplied.class);
    assertThatThrownBy(() -> execution(left).undo())
        .isInstanceOf(Refused.class)
        .hasMessageContaining("step 'a' is irreversible; finish the plan");
    shelf.hindered = "";
    assertThat(execution(left).resume().result()).isEqualTo(Result.DONE);
    assertThat(shelf.items).containsExactly("a", "b");
  }

  @Test
  void resumeRollsBackABlockedPlan() throws StorageException {
    shelf.items.add("a");
    shelf.hindered = "b";
    var outcome = execution(entry(plain("a"), plain("b")).withState(0, StepState.DONE)).resume();
    assertThat(outcome.result()).isEqualTo(Result.UNDONE);
    assertThat(outcome.effects()).singleElement().asString().startsWith("could not b");
    assertThat(shelf.items).isEmpty();
  }

  @Test
  void resumeChecksAStepWithUnknownOutcome() throws StorageException {
    shelf.hanging = "b";
    var entry = entry(plain("a"), plain("b"), plain("c"));
    assertThatThrownBy(() -> execution(entry).run()).isInstanceOf(TimedOut.class);
    var left = journal().loadForResume(entry.id()).orElseThrow();
    assertThat(left.states()).containsExactly(StepState.DONE, StepState.BEGUN, StepState.WAITING);
    assertThat(execution(left).resume().result()).isEqualTo(Result.DONE);
    assertThat(shelf.items).containsExactly("a", "b", "c");
  }

  @Test
  void resumeDropsAnUnstartedPlanAndItsPartialEffects() throws StorageException {
    shelf.items.add("half a");
    var outcome = execution(entry(plain("a"), plain("b")).withState(0, StepState.BEGUN)).resume();
    assertThat(outcome.result()).isEqualTo(Result.UNDONE);
    assertThat(outcome.effects()).containsExactly("no step had been applied");
    assertThat(shelf.items).isEmpty();
  }

  /// The volume has been written to since, and no snapshot has those writes.
  @Test
  void resumeNeverAppliesAVolumeRollbackLate() throws StorageException {
    var wanted = new Change.RollBack("v", "s", true, "safety");
    shelf.items.add("safety");
    var begun = entry(wanted, plain("safety"), irreversible("merge"), plain("rest"));
    var outcome =
        execution(begun.withState(0, StepState.DONE).withState(1, StepState.BEGUN)).resume();
    assertThat(outcome.result()).isEqualTo(Result.UNDONE);
    assertThat(outcome.effects()).singleElement().asString().contains("overwrite newer data");
    assertThat(shelf.items).isEmpty();

    shelf.items.addAll(List.of("safety", "merge"));
    assertThat(
            execution(begun.withState(0, StepState.DONE).withState(1, StepState.BEGUN))
                .resume()
                .result())
        .as("what has been merged cannot be taken back")
        .isEqualTo(Result.DONE);
    assertThat(shelf.items).contains("rest");
  }

  @Test
  void resumeHandlesADeletedTarget() throws StorageException {
    shelf.emptied = true;
    var outcome =
        execution(entry(irreversible("a"), plain("b")).withState(0, StepState.DONE)).resume();
    assertThat(outcome.effects()).containsExactly("its target no longer exists");
  }

  @Test
  void undoRunsInReverseOrder() throws StorageException {
    shelf.items.addAll(List.of("a", "b"));
    var begun =
        entry(plain("a"), plain("b")).withState(0, StepState.DONE).withState(1, StepState.BEGUN);
    var outcome = execution(begun).undo();
    assertThat(outcome.effects()).containsExactly("the plan was rolled back");
    assertThat(shelf.items).isEmpty();
    assertThat(execution(entry(plain("a"))).undo().effects())
        .containsExactly("no step had been applied");
  }

  @Test
  void aRepeatableStepHasUnknownProgress() {
    var begun = entry(new FakeStep("a", Kind.REPEATED)).withState(0, StepState.BEGUN);
    assertThatThrownBy(() -> execution(begun).undo()).isInstanceOf(Refused.class);
  }

  @Test
  void reportsAFailedUndo() throws StorageException {
    shelf.failing = "b";
    shelf.stuck = "a";
    assertThatThrownBy(() -> execution(entry(plain("a"), plain("b"))).run())
        .isInstanceOf(PartiallyApplied.class)
        .hasMessage("a stays");
    assertThat(journal().unfinished()).hasSize(1);
  }

  @Test
  void aPlanIsStoppedBetweenTwoSteps() throws StorageException {
    assertThatThrownBy(() -> stoppedBefore("b", entry(plain("a"), plain("b"))).run())
        .isInstanceOf(Cancelled.class)
        .hasMessageContaining("was stopped before it could b");
    assertThat(shelf.items).isEmpty();
    assertThatThrownBy(() -> stoppedBefore("b", entry(irreversible("a"), plain("b"))).run())
        .isInstanceOf(Cancelled.class)
        .hasMessageContaining("cannot be rolled back, so finish the plan");
    assertThat(journal().unfinished()).hasSize(1);
  }

  private PlanExecutor<FakeStep> stoppedBefore(String title, PlanJournalEntry<FakeStep> entry) {
    var progress =
        new ProgressMonitor() {
          private boolean cancelled;

          @Override
          public void report(String what, long done, long total) {
            cancelled = what.equals(title);
          }

          @Override
          public boolean isCancelled() {
            return cancelled;
          }
        };
    return new PlanExecutor<>(shelf, journal(), progress, entry);
  }

  @Test
  void entriesRoundTrip() throws IOException {
    var entry = entry(plain("a"), new FakeStep("b", Kind.HARMLESS)).withState(0, StepState.DONE);
    journal().write(entry);
    assertThat(journal().loadForResume(entry.id())).contains(entry);
    assertThat(entry.draft().hasSameSteps(entry.draft().plan())).isTrue();
    Files.writeString(directory.resolve(entry.id() + ".json"), "{\"version\": 99}");
    assertThatThrownBy(() -> journal().unfinished()).hasMessageContaining("version 99");
  }
}
