package io.lumeo.lvm.plan;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.lvm.LvmCommandBuilder;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.problem.Message;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// One plan step: a command, its conditions and its undo.
///
/// @param title a description such as `extend vg/data to 1 GiB`
/// @param arguments the exact argument vector
/// @param input the standard input, or empty
/// @param undo the command that reverts the step, run only while the postcondition holds; empty if
///   irreversible
/// @param preconditions the conditions checked before the step runs
/// @param postcondition the condition that decides success, rather than the exit status
/// @param harmless whether the step needs no undo, like a backup or check
/// @param successCodes the exit statuses that mean success
/// @param deadline the command's timeout
/// @param message the title with its template; null once the step is part of a plan
@RecordBuilder
public record LvmPlanStep(
    String title,
    List<String> arguments,
    String input,
    List<String> undo,
    List<PlanStepCondition> preconditions,
    PlanStepCondition postcondition,
    boolean harmless,
    List<Integer> successCodes,
    Duration deadline,
    @JsonInclude(NON_NULL) @Nullable Message message)
    implements LvmPlanStepRecordBuilder.With {

  private static final String BACK_UP = "vgcfgbackup";

  public static final Duration SHORT_TIMEOUT = Duration.ofMinutes(5);

  /// For work on a whole volume: merge, check, trim, file system growth.
  public static final Duration LONG_TIMEOUT = Duration.ofHours(12);

  public LvmPlanStep {
    arguments = List.copyOf(arguments);
    undo = List.copyOf(undo);
    preconditions = List.copyOf(preconditions);
    successCodes = List.copyOf(successCodes);
  }

  static LvmPlanStep of(Message title, List<String> arguments, PlanStepCondition postcondition) {
    return new LvmPlanStep(
        title.text(),
        arguments,
        "",
        List.of(),
        List.of(),
        postcondition,
        false,
        List.of(0),
        SHORT_TIMEOUT,
        title);
  }

  /// A step on an existing volume. Commands take names, so it must still have its name.
  static LvmPlanStep on(
      LogicalVolumeRow volume,
      Message title,
      List<String> arguments,
      PlanStepCondition postcondition) {
    return of(title, arguments, postcondition)
        .withPreconditions(new PlanStepCondition.Named(volume.uuid(), volume.name()));
  }

  /// A step that changes nothing of value.
  static LvmPlanStep harmless(Message title, List<String> arguments) {
    return of(title, arguments, new PlanStepCondition.CommandSucceeded()).asHarmless();
  }

  /// A step that saves a volume group's metadata to a file.
  static LvmPlanStep backUp(String groupName, String file) {
    return harmless(
        Message.of("back up the metadata of %s", groupName),
        LvmCommandBuilder.of(BACK_UP, "-f", file, groupName));
  }

  /// The backup file, if this step backs up a group's metadata.
  public Optional<String> backup() {
    return arguments.contains(BACK_UP) && arguments.contains("-f")
        ? Optional.of(arguments.get(arguments.indexOf("-f") + 1))
        : Optional.empty();
  }

  /// Returns a copy that needs no undo.
  LvmPlanStep asHarmless() {
    return withHarmless(true);
  }

  LvmPlanStep withPreconditions(PlanStepCondition... conditions) {
    return withPreconditions(List.of(conditions));
  }

  LvmPlanStep withTimeout(Duration newDeadline) {
    return withDeadline(newDeadline);
  }

  LvmPlanStep withSuccessCodes(Integer... exits) {
    return withSuccessCodes(List.of(exits));
  }

  /// Whether it only grows a volume's content. Such a step changes nothing in LVM's report, and
  /// must be finished once begun.
  public boolean growsContent() {
    return postcondition instanceof PlanStepCondition.FileSystemFills
        || postcondition instanceof PlanStepCondition.MappingFillsVolume;
  }

  /// Whether it is rerun, regardless of state, when an interrupted plan is finished.
  public boolean isAlwaysRerun() {
    return postcondition instanceof PlanStepCondition.CommandSucceeded
        || postcondition instanceof PlanStepCondition.FileSystemFills;
  }

  /// Whether it only creates a directory for the next step. The directory usually exists, so it
  /// runs only after that step has failed.
  public boolean isPreparation() {
    return harmless && arguments.getFirst().equals("mkdir");
  }

  /// Whether it could lose data on the wrong target: it has no undo, and is no mere extension.
  public boolean isDestructive() {
    return undo.isEmpty()
        && !(postcondition instanceof PlanStepCondition.SizeAtLeast
            || postcondition instanceof PlanStepCondition.MetadataSizeAtLeast);
  }
}
