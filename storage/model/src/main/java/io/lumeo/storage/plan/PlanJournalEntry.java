package io.lumeo.storage.plan;

import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/// The journal entry of a started plan.
///
/// @param <S> the driver's step type
/// @param states the state of each step
/// @param ending a description of the outcome; empty while the plan is unfinished
public record PlanJournalEntry<S>(
    ExecutablePlan<S> draft, Instant begunAt, List<StepState> states, String ending) {

  /// The file format version. Any change but an optional field needs a new one, and a class such as
  /// [PlanJournalV3] that converts the entries of earlier releases.
  private static final int VERSION = 4;

  /// A step's state, journaled before it starts and after its result is seen.
  public enum StepState {
    WAITING,
    /// The step may have started. Only the system's state shows whether it took effect.
    BEGUN,
    DONE,
    UNDONE
  }

  /// Keeps a copy of the states.
  public PlanJournalEntry {
    states = List.copyOf(states);
  }

  /// Creates the entry of a plan that is about to start. It omits the plan's messages, whose
  /// templates another release may not have.
  public static <S> PlanJournalEntry<S> begin(ExecutablePlan<S> draft, Instant now) {
    var states = Collections.nCopies(draft.steps().size(), StepState.WAITING);
    var stored =
        new ExecutablePlan<>(draft.plan().withMessages(null), draft.volumes(), draft.steps());
    return new PlanJournalEntry<>(stored, now, states, "");
  }

  byte[] encode() {
    var fields = JsonRecordMapper.fields(this);
    fields.put("version", VERSION);
    return Json.writePretty(fields).getBytes(StandardCharsets.UTF_8);
  }

  @SuppressWarnings("unchecked") // the reader has bound every step to S
  static <S> PlanJournalEntry<S> decode(byte[] bytes, Class<S> step) throws InvalidJsonException {
    if (!(Json.read("the file", bytes) instanceof Map<?, ?> fields)
        || !(fields.remove("version") instanceof Long version)) {
      throw new InvalidJsonException("it is not a Lumeo journal");
    }
    if (version > VERSION) {
      throw new InvalidJsonException(
          "it has version %d, which is newer than %d; finish the plan with the Lumeo version that started it"
              .formatted(version, VERSION));
    }
    if (version < VERSION) {
      PlanJournalV3.upgrade(fields);
    }
    PlanJournalEntry<S> entry =
        JsonRecordMapper.fromStoredTree(fields, PlanJournalEntry.class, step);
    if (!PlanId.isValid(entry.id())) { // it becomes the name of a file
      throw new InvalidJsonException("'%s' is not a plan id".formatted(entry.id()));
    }
    int steps = entry.states().size();
    if (entry.draft().steps().size() != steps || entry.draft().plan().steps().size() != steps) {
      throw new InvalidJsonException("the numbers of steps and step states differ");
    }
    return entry;
  }

  public String id() {
    return draft.plan().id();
  }

  public boolean hasEnded() {
    return !ending.isEmpty();
  }

  /// A copy with a new state for one step.
  public PlanJournalEntry<S> withState(int step, StepState state) {
    var changed = new ArrayList<>(states);
    changed.set(step, state);
    return new PlanJournalEntry<>(draft, begunAt, changed, ending);
  }

  /// A copy that is marked as ended.
  public PlanJournalEntry<S> withEnding(String description) {
    return new PlanJournalEntry<>(draft, begunAt, states, description);
  }

  /// How many steps are known to be complete.
  public int stepsDone() {
    return Collections.frequency(states, StepState.DONE);
  }

  /// The driver-independent view of this entry.
  public UnfinishedPlan toUnfinishedPlan() {
    return new UnfinishedPlan(draft.plan(), begunAt, stepsDone());
  }
}
