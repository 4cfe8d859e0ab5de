package io.lumeo.cli;

import io.lumeo.changes.ChangeResult;
import io.lumeo.problem.SystemLabels;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PlanView;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Formats plans and their outcomes as text.
public final class PlanFormatter {
  private static final Pattern PLAIN_WORD = Pattern.compile("[A-Za-z0-9_@%+:,./=-]+");

  private PlanFormatter() {}

  /// Formats a dry run: one line for a single-step plan, otherwise the full plan.
  static List<String> dryRun(PlanView plan, boolean detailed, SystemLabels labels) {
    if (detailed || plan.steps().size() != 1) {
      return lines(plan, labels);
    }
    return Stream.concat(
            Stream.of("would " + plan.steps().getFirst().title()), warnings(plan.warnings()))
        .toList();
  }

  /// Formats applied changes: the summary if it is complete, otherwise their effects.
  static List<String> report(ChangeSetResult report) {
    var results = report.results();
    var applied = results.stream().filter(result -> !result.plan().isEmpty()).toList();
    var summary = report.summary();
    var lines = new ArrayList<String>();
    if (summary != null
        && !applied.isEmpty()
        && applied.stream().allMatch(PlanFormatter::isPlain)) {
      lines.add(summary);
      applied.forEach(
          result -> warnings(result.outcome().orElseThrow().warnings()).forEach(lines::add));
    } else {
      for (var result : applied.isEmpty() ? results : applied) {
        lines.addAll(outcome(result.plan(), result.outcome().orElseThrow()));
      }
    }
    report.hints().forEach(hint -> lines.add(hint.text()));
    for (var policy : report.idlePolicies()) {
      lines.add(
          ("policy '%s' no longer matches any volume on this system; pause or remove it if"
                  + " this is intended")
              .formatted(policy));
    }
    for (var lost : report.deselections()) {
      lines.add(
          ("warning: policy '%s' selects volumes by name, and no longer takes snapshots of"
                  + " this volume; %s")
              .formatted(lost.policy(), lost.remedy().text()));
    }
    return lines;
  }

  /// Whether a change is done and was one step, or a rollback, whose summary covers its other
  /// steps.
  private static boolean isPlain(ChangeResult result) {
    var plan = result.plan();
    return (plan.steps().size() == 1 || plan.change() instanceof Change.RollBack)
        && result.outcome().orElseThrow().result() == PlanOutcome.Result.DONE;
  }

  private static Stream<String> warnings(List<String> warnings) {
    return warnings.stream().map(warning -> "warning: " + warning);
  }

  /// Formats a plan in full.
  public static List<String> lines(PlanView plan, SystemLabels labels) {
    var lines = new ArrayList<String>();
    if (plan.steps().isEmpty()) {
      return nothingToDo(plan.notes());
    }
    lines.add("plan %s for %s".formatted(plan.id(), labels.of(plan.host())));
    section(lines, "preconditions", plan.preconditions());
    lines.add("steps:");
    for (int i = 0; i < plan.steps().size(); i++) {
      step(lines, i + 1, plan.steps().get(i));
    }
    section(lines, "afterwards", plan.expected());
    section(lines, "data loss", plan.loss() == null ? List.of() : List.of(plan.loss()));
    section(
        lines, "note", Stream.concat(plan.notes().stream(), warnings(plan.warnings())).toList());
    return lines;
  }

  private static void section(List<String> lines, String title, List<String> items) {
    if (!items.isEmpty()) {
      lines.add(title + ":");
      items.forEach(item -> lines.add("  " + item));
    }
  }

  private static void step(List<String> lines, int number, Plan.Step step) {
    lines.add("  %d. %s".formatted(number, step.title()));
    if (!step.arguments().isEmpty()) {
      lines.add("     " + command(step.arguments()));
    }
    if (!step.undo().isEmpty()) {
      lines.add("     undone by: " + command(step.undo()));
    }
  }

  /// Formats an argument vector as a user would type it.
  public static String command(List<String> arguments) {
    return arguments.stream().map(PlanFormatter::word).collect(Collectors.joining(" "));
  }

  private static String word(String argument) {
    return PLAIN_WORD.matcher(argument).matches()
        ? argument
        : "'" + argument.replace("'", "'\"'\"'") + "'";
  }

  /// Formats the outcome of a plan.
  private static List<String> outcome(Plan plan, PlanOutcome outcome) {
    return switch (outcome.result()) {
      case DONE -> outcome.effects();
      case UNCHANGED -> nothingToDo(outcome.effects().isEmpty() ? plan.notes() : outcome.effects());
      case DELAYED -> {
        var lines = new ArrayList<>(outcome.effects());
        outcome.pending().forEach(pending -> lines.add("pending: " + pending));
        yield lines;
      }
      case UNDONE -> {
        var why = String.join("; ", outcome.effects());
        yield List.of("plan %s has ended: %s".formatted(outcome.plan(), why));
      }
    };
  }

  private static List<String> nothingToDo(List<String> why) {
    return List.of(why.isEmpty() ? "nothing to do" : "nothing to do: " + String.join("; ", why));
  }
}
