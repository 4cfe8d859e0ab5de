package io.lumeo.server;

import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.http.ErrorResponse;
import io.lumeo.problem.ProblemCode;
import io.lumeo.rest.TaskView;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

/// The recent backups, verifications, prunes and drills of policies as tasks. They are read from
/// the audit log, because the agent and commands run them without the task manager.
///
/// @param audit searches the recent audit records
record PolicyBackupTasks(Function<AuditQuery, List<AuditRecord>> audit) {

  private static final String POLICY = "policy:";
  private static final int MAX_RECORDS = 200;
  private static final List<String> VERBS =
      Stream.of("backup.create", "backup.verify", "backup.prune", "backup.drill")
          .flatMap(verb -> Stream.of(verb, AuditEntry.BEGIN + verb))
          .toList();

  private record Work(String verb, String system, List<String> targets) {}

  /// Returns the running and the recent tasks, in no particular order.
  List<TaskView> list() {
    var tasks = new ArrayList<TaskView>();
    var running = new HashMap<Work, AuditRecord>();
    for (var item : audit.apply(AuditQuery.latest(MAX_RECORDS).withVerbs(VERBS)).reversed()) {
      var entry = item.entry();
      if (entry.actor().startsWith(POLICY)) {
        var work = new Work(entry.change(), entry.system(), entry.targets());
        if (entry.isIntent()) {
          running.put(work, item);
        } else {
          tasks.add(ended(Objects.requireNonNullElse(running.remove(work), item), item));
        }
      }
    }
    running.values().forEach(intent -> tasks.add(started(intent, intent.entry().message())));
    return tasks;
  }

  private static TaskView ended(AuditRecord first, AuditRecord outcome) {
    var message = outcome.entry().message();
    var task = started(first, message);
    if (outcome.entry().result() == AuditResult.DONE) {
      return task.withOutcome(TaskView.State.DONE, timeOf(outcome), null, null);
    }
    var problem = outcome.entry().after().get(AuditEntry.PROBLEM);
    var code =
        Stream.of(ProblemCode.values())
            .filter(one -> one.id().equals(problem))
            .findFirst()
            .orElse(ProblemCode.FAILED);
    return AuditEntry.CANCELLED.equals(problem)
        ? task.withOutcome(TaskView.State.CANCELLED, timeOf(outcome), null, null)
        : task.withOutcome(
            TaskView.State.FAILED, timeOf(outcome), ErrorResponse.of(code, message), null);
  }

  /// The ID sorts by time among those of the other tasks.
  private static TaskView started(AuditRecord first, String title) {
    var entry = first.entry();
    var id =
        Long.toString(first.time().toEpochMilli(), Character.MAX_RADIX) + "-" + first.sequence();
    return new TaskView(
        id,
        title,
        entry.change(),
        objectOf(entry),
        TaskView.State.RUNNING,
        0,
        0,
        timeOf(first),
        null,
        entry.actor(),
        entry.actor(),
        null,
        null,
        null,
        null);
  }

  /// The backup records of release 0.2.0 name neither the repository nor the snapshot.
  private static String objectOf(AuditEntry entry) {
    var policy = entry.actor().substring(POLICY.length());
    var snapshot = entry.before().get("name");
    return entry.targets().stream()
        .flatMap(target -> BackupSettings.nameIn(policy, target).stream())
        .findFirst()
        .map(name -> "repositories/" + name + (snapshot == null ? "" : "/snapshots/" + snapshot))
        .orElse("policies/" + policy);
  }

  private static Instant timeOf(AuditRecord item) {
    return item.time().truncatedTo(ChronoUnit.MILLIS);
  }
}
