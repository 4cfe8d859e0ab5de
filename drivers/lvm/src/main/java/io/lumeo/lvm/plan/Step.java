package io.lumeo.lvm.plan;

import io.lumeo.lvm.LvmCommand;
import io.lumeo.lvm.report.VolumeRow;
import io.lumeo.storage.plan.Plan;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// One plan step: a command, its conditions and its undo.
///
/// @param title a description such as `extend vg/data to 1 GiB`
/// @param arguments the exact argument vector
/// @param input the standard input, or empty
/// @param undo the command that reverts the step, run only while the postcondition holds; empty if
///     irreversible
/// @param requires the conditions checked before the step runs
/// @param done the condition that decides success, rather than the exit status
/// @param harmless whether the step needs no undo, like a backup or check
/// @param goodExits the exit statuses that mean success
/// @param deadline the command's timeout
public record Step(
    String title,
    List<String> arguments,
    String input,
    List<String> undo,
    List<Condition> requires,
    Condition done,
    boolean harmless,
    List<Integer> goodExits,
    Duration deadline) {

  private static final String BACK_UP = "vgcfgbackup";

  public static final Duration SHORT = Duration.ofMinutes(5);

  /// For work on a whole volume: merge, check, trim, file system growth.
  public static final Duration LONG = Duration.ofHours(12);

  public Step {
    arguments = List.copyOf(arguments);
    undo = List.copyOf(undo);
    requires = List.copyOf(requires);
    goodExits = List.copyOf(goodExits);
  }

  static Step of(String title, List<String> arguments, Condition done) {
    return new Step(title, arguments, "", List.of(), List.of(), done, false, List.of(0), SHORT);
  }

  /// A step on an existing volume. Commands take names, so it must still have its name.
  static Step on(VolumeRow volume, String title, List<String> arguments, Condition done) {
    return of(title, arguments, done).requiring(new Condition.Named(volume.uuid(), volume.name()));
  }

  /// A step that changes nothing of value.
  static Step harmless(String title, List<String> arguments) {
    return of(title, arguments, new Condition.Repeated()).leavingNothing();
  }

  /// A step that saves a volume group's metadata to a file.
  static Step backUp(String groupName, String file) {
    return harmless(
        "back up the metadata of %s".formatted(groupName),
        LvmCommand.of(BACK_UP, "-f", file, groupName));
  }

  /// The backup file, if this step backs up a group's metadata.
  public Optional<String> backup() {
    return arguments.contains(BACK_UP) && arguments.contains("-f")
        ? Optional.of(arguments.get(arguments.indexOf("-f") + 1))
        : Optional.empty();
  }

  Step running(List<String> newArguments) {
    return new Step(
        title, newArguments, input, undo, requires, done, harmless, goodExits, deadline);
  }

  Step undoneBy(List<String> newUndo) {
    return new Step(
        title, arguments, input, newUndo, requires, done, harmless, goodExits, deadline);
  }

  /// Returns a copy that needs no undo.
  Step leavingNothing() {
    return new Step(title, arguments, input, undo, requires, done, true, goodExits, deadline);
  }

  Step requiring(Condition... conditions) {
    return new Step(
        title, arguments, input, undo, List.of(conditions), done, harmless, goodExits, deadline);
  }

  Step reading(String newInput) {
    return new Step(
        title, arguments, newInput, undo, requires, done, harmless, goodExits, deadline);
  }

  Step within(Duration newDeadline) {
    return new Step(
        title, arguments, input, undo, requires, done, harmless, goodExits, newDeadline);
  }

  Step acceptingExits(Integer... exits) {
    return new Step(
        title, arguments, input, undo, requires, done, harmless, List.of(exits), deadline);
  }

  /// Whether it only grows a volume's content. Such a step changes nothing in LVM's report, and
  /// must be finished once begun.
  public boolean fills() {
    return done instanceof Condition.FileSystemFills || done instanceof Condition.ShowsAll;
  }

  /// Whether it is rerun, regardless of state, when an interrupted plan is finished.
  public boolean isRepeated() {
    return done instanceof Condition.Repeated || done instanceof Condition.FileSystemFills;
  }

  /// Whether it only creates a directory for the next step. The directory usually exists, so it
  /// runs only after that step has failed.
  public boolean isPreparation() {
    return harmless && arguments.getFirst().equals("mkdir");
  }

  /// Whether it could lose data on the wrong target: it has no undo, and is no mere extension.
  public boolean isDestructive() {
    return undo.isEmpty()
        && !(done instanceof Condition.Sized || done instanceof Condition.MetadataSized);
  }

  /// Converts the step to its public form.
  Plan.Step shown() {
    return new Plan.Step(title, arguments, undo);
  }
}
