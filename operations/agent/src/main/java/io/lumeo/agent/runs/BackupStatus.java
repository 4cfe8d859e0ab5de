package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunHistory;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.ProblemStore;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.state.StateDatabase;
import java.util.List;

/// The state of one of a policy's backup destinations, on all hosts.
///
/// @param problems the open ones, oldest first
/// @param lastRuns each host's last verification, prune and drill
public record BackupStatus(
    BackupSettings settings, List<Problem> problems, List<JobRunRecord> lastRuns) {
  static BackupStatus of(StateDatabase state, List<String> hosts, BackupSettings settings) {
    var subjects = BackupScheduler.problemSubjects(settings);
    var codes = BackupScheduler.PROBLEM_CODES;
    var runs = JobRunHistory.view(state);
    return new BackupStatus(
        settings,
        ProblemStore.read(state).stream()
            .filter(
                problem -> codes.contains(problem.code()) && subjects.contains(problem.subject()))
            .toList(),
        BackupScheduler.maintenanceJobs(settings).stream()
            .flatMap(job -> hosts.stream().flatMap(host -> runs.last(job, host).stream()))
            .toList());
  }

  /// The problems other than the notice about another installation's backups.
  public List<Problem> failures() {
    return problems.stream()
        .filter(problem -> problem.code() != ProblemCode.BACKUP_OTHER_WRITER)
        .toList();
  }
}
