package io.lumeo.storage.plan;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Message;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The ordered steps that apply a change, computed before anything is modified.
///
/// @param id unique and sortable by time
/// @param pool the UUID of the pool (a volume group for LVM) that `sequence` refers to
/// @param sequence the pool's sequence at planning time
/// @param preconditions descriptions of the conditions that are rechecked before the first step
/// @param expected descriptions of the expected effects
/// @param notes information for the user, such as rounding, irreversible steps or delays
/// @param warnings risks that a safety check found without rejecting the change
/// @param messages the titles, effects, notes and warnings with their templates, in any order; null
///   in a journal
@RecordBuilder
public record Plan(
    String id,
    String system,
    Change change,
    String pool,
    long sequence,
    List<String> preconditions,
    List<Step> steps,
    List<String> expected,
    List<String> notes,
    List<String> warnings,
    @JsonInclude(NON_NULL) @Nullable List<Message> messages)
    implements PlanRecordBuilder.With {

  /// A plan without warnings and messages.
  public Plan(
      String id,
      String system,
      Change change,
      String pool,
      long sequence,
      List<String> preconditions,
      List<Step> steps,
      List<String> expected,
      List<String> notes) {
    this(
        id, system, change, pool, sequence, preconditions, steps, expected, notes, List.of(), null);
  }

  /// One step of a plan.
  ///
  /// @param title a description for users
  /// @param arguments the exact argument vector; empty if the step is not a command
  /// @param undo the argument vector that undoes it; empty if there is none
  public record Step(String title, List<String> arguments, List<String> undo) {}

  /// A copy with an additional warning.
  public Plan withWarning(Message warning) {
    return describedBy(warning)
        .withWarnings(Stream.concat(warnings.stream(), Stream.of(warning.text())).toList());
  }

  /// Returns a copy with an additional expected effect.
  public Plan withEffect(Message effect) {
    return describedBy(effect)
        .withExpected(Stream.concat(expected.stream(), Stream.of(effect.text())).toList());
  }

  /// Returns a copy with an additional note.
  public Plan withNote(Message note) {
    return describedBy(note)
        .withNotes(Stream.concat(notes.stream(), Stream.of(note.text())).toList());
  }

  /// Returns a copy that starts with an additional step, which is not a command.
  public Plan withFirstStep(Message title) {
    var step = new Step(title.text(), List.of(), List.of());
    return describedBy(title).withSteps(Stream.concat(Stream.of(step), steps.stream()).toList());
  }

  private Plan describedBy(Message added) {
    return withMessages(Stream.concat(knownMessages(), Stream.of(added)).toList());
  }

  private Stream<Message> knownMessages() {
    return messages == null ? Stream.empty() : messages.stream();
  }

  /// Returns the message for one of this plan's texts.
  public Message message(String text) {
    return knownMessages()
        .filter(message -> message.text().equals(text))
        .findFirst()
        .orElseGet(() -> Message.verbatim(text));
  }

  /// True if there is nothing to do.
  public boolean isEmpty() {
    return steps.isEmpty();
  }

  /// Checks that the plan belongs to the named system.
  ///
  /// @throws NotFound if another system created it or its id is malformed
  public void checkBelongsTo(String name) throws NotFound {
    if (!system.equals(name) || !PlanId.isValid(id)) {
      throw new NotFound("plan %s does not belong to %s".formatted(HumanFormat.sanitize(id), name));
    }
  }

  /// Checks that replanning gave the same result.
  ///
  /// @throws StorageException.StalePlan if the pool, steps or preconditions differ
  public void checkSameAs(Plan replanned) throws StorageException.StalePlan {
    if (!pool.equals(replanned.pool)
        || !steps.equals(replanned.steps)
        || !preconditions.equals(replanned.preconditions)) {
      throw new StorageException.StalePlan(
          Message.of("the pool has changed, so the plan is out of date; plan again"));
    }
  }
}
