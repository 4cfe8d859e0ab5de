package io.lumeo.storage.plan;

import io.lumeo.common.json.InvalidJson;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.RecordReader;
import io.lumeo.common.json.Records;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/// The journal entry of a plan that was begun.
///
/// @param <S> what its system runs as one step
/// @param states how far each of its steps is
/// @param ending how it ended, in words; empty while it has not
public record PlanEntry<S>(Draft<S> draft, Instant begunAt, List<State> states, String ending) {

  /// Of the file format. Raise it when a record in the journal changes its components.
  private static final int VERSION = 3;

  /// A step's state, journaled before it starts and after its result is seen.
  public enum State {
    WAITING,
    /// It may have been begun. Whether it was, and what came of it, only the system knows.
    BEGUN,
    DONE,
    UNDONE
  }

  /// Keeps a copy of the states.
  public PlanEntry {
    states = List.copyOf(states);
  }

  /// Of a plan that is about to be begun.
  public static <S> PlanEntry<S> begin(Draft<S> draft, Instant now) {
    var states = Collections.nCopies(draft.steps().size(), State.WAITING);
    return new PlanEntry<>(draft, now, states, "");
  }

  byte[] encode() {
    var fields = Records.fields(this);
    fields.put("version", VERSION);
    return Json.pretty(fields).getBytes(StandardCharsets.UTF_8);
  }

  @SuppressWarnings("unchecked") // the reader has bound every step to S
  static <S> PlanEntry<S> decode(byte[] bytes, Class<S> step) throws InvalidJson {
    if (!(Json.read("the file", bytes) instanceof Map<?, ?> fields)
        || !(fields.remove("version") instanceof Long version)) {
      throw new InvalidJson("it is not a journal of Lumeo's");
    }
    if (version != VERSION) {
      throw new InvalidJson(
          "it is of version %d, not %d: only the Lumeo that began it can finish it"
              .formatted(version, VERSION));
    }
    var entry = (PlanEntry<S>) new RecordReader(true, step).object(fields, PlanEntry.class);
    if (!PlanId.isOne(entry.id())) { // it becomes the name of a file
      throw new InvalidJson("'%s' is not the name of a plan".formatted(entry.id()));
    }
    int steps = entry.states().size();
    if (entry.draft().steps().size() != steps || entry.draft().plan().steps().size() != steps) {
      throw new InvalidJson("its steps and their states differ in number");
    }
    return entry;
  }

  public String id() {
    return draft.plan().id();
  }

  public boolean hasEnded() {
    return !ending.isEmpty();
  }

  /// The same, with one step so far.
  public PlanEntry<S> with(int step, State state) {
    var changed = new ArrayList<>(states);
    changed.set(step, state);
    return new PlanEntry<>(draft, begunAt, changed, ending);
  }

  /// The same, ended.
  public PlanEntry<S> ended(String how) {
    return new PlanEntry<>(draft, begunAt, states, how);
  }

  /// How many steps are known to be complete.
  public int stepsDone() {
    return Collections.frequency(states, State.DONE);
  }

  /// As others see it.
  public UnfinishedPlan unfinished() {
    return new UnfinishedPlan(draft.plan(), begunAt, stepsDone());
  }
}
