package io.lumeo.service.pool;

import io.lumeo.agent.Agent;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.changes.PendingAuditedChange;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.service.audit.FieldDiff;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.service.environment.PoolLocation;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.service.local.LocalStateSession;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Audits commands on a pool that is not being served. Uses the audit log of the configuration in
/// the pool directory, otherwise that of the default configuration.
///
/// @param warnings receives write failures
public record OfflinePoolAuditor(ProcessEnvironment environment, Consumer<String> warnings) {
  private static final List<String> TARGETS = List.of("pools/pool");

  /// Records the outcome of one change, exactly once.
  @FunctionalInterface
  public interface PendingAudit {
    /// Records the outcome. Never throws, since the change has already happened.
    ///
    /// @param failure the error message; null on success
    void end(@Nullable Record report, @Nullable String failure);
  }

  /// Runs `work` and writes its report to the pool's audit log, if there is one.
  <T extends Record> T run(PoolLocation location, String verb, PoolLocation.PoolOperation<T> work)
      throws IOException {
    var home = location.auditDirectory();
    if (home.isEmpty()) {
      return work.run();
    }
    var pending = begin(home.get(), verb);
    T report;
    try {
      report = work.run();
    } catch (IOException | RuntimeException e) {
      pending.end(null, String.valueOf(e.getMessage()));
      throw e;
    }
    pending.end(report, null);
    return report;
  }

  /// Records that a change is about to be made to the pool in `directory`.
  ///
  /// @param verb as the server's record calls it: `pool.repair`
  /// @throws IOException if it cannot be recorded; the change must not be made then
  public PendingAudit begin(Path directory, String verb) throws IOException {
    var configuration = PoolConfigFiles.read(directory, null, environment);
    if (configuration.isEmpty()) {
      return (_, _) -> {};
    }
    var intent = AuditEntry.of(environment.actor(), "local", verb, AuditResult.DONE, "");
    try {
      return begin(
          LocalStateSession.open(environment, configuration, false),
          intent.withTargets(TARGETS, ""));
    } catch (IOException | RuntimeException e) { // the database throws unchecked exceptions
      var shortage = Agent.reserveOf(configuration.get()).shortage();
      var refusal = "the change was rejected because it cannot be audited: ";
      throw shortage.isPresent()
          ? new StorageException.OutOfSpace(
              refusal + shortage.get() + "; free some space on that disk")
          : new IOException(refusal + e.getMessage(), e);
    }
  }

  private PendingAudit begin(LocalStateSession operations, AuditEntry intent) throws IOException {
    PendingAuditedChange pending;
    try {
      pending = operations.begin(intent);
    } catch (IOException | RuntimeException e) {
      operations.close();
      throw e;
    }
    long begunNanos = System.nanoTime();
    return (report, failure) -> {
      var fields = FieldDiff.of(null, JsonRecordMapper.toTree(report)).after();
      var outcome =
          (failure == null
                  ? intent.outcome(AuditResult.DONE, "")
                  : intent.outcome(AuditResult.FAILED, failure))
              .withCommands(
                  List.of(), Duration.ofNanos(System.nanoTime() - begunNanos), Optional.empty())
              .withChanges(new TreeMap<>(), new TreeMap<>(fields));
      try (operations) {
        pending.end(List.of(outcome));
      } catch (IOException | RuntimeException e) {
        warnings.accept("cannot write the outcome to the audit log: " + e.getMessage());
      }
    };
  }
}
