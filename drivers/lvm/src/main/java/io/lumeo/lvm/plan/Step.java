package io.lumeo.lvm.plan;

import io.lumeo.lvm.LvmCommand;
import io.lumeo.lvm.report.VolumeRow;
import io.lumeo.storage.plan.Plan;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// One plan step: a command, its conditions and its undo.
///
/// @param title what it does, for people: `extend vg/data to 1 GiB`
/// @param arguments the exact argument vector
/// @param input what the command reads; empty for nothing
/// @param undo the argument vector that takes it back, run only while `done` holds; empty when
///   nothing takes it back
/// @param requires its preconditions
/// @param done its postcondition. This decides success, not the exit status
/// @param harmless whether it needs no undo: a backup, a check
/// @param goodExits which exit statuses are a success
/// @param deadline how long the command may take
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

  /// Keeps a group's metadata in a file.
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

  /// The same step, observable but needing no undo.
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

  /// Its public form.
  Plan.Step shown() {
    return new Plan.Step(title, arguments, undo);
  }
}
