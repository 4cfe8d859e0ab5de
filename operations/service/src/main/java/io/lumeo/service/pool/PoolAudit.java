package io.lumeo.service.pool;

import io.lumeo.agent.Agent;
import io.lumeo.agent.change.PendingChange;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.common.json.Records;
import io.lumeo.service.audit.Difference;
import io.lumeo.service.config.PoolConfiguration;
import io.lumeo.service.local.LocalOperations;
import io.lumeo.service.local.PoolRef;
import io.lumeo.service.local.ProcessEnvironment;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Audits commands on an unserved pool. The record is that of the configuration in the pool's
/// directory, which `lumeo up` writes, or else of the default one.
///
/// @param warnings is told what could not be written
public record PoolAudit(ProcessEnvironment environment, Consumer<String> warnings) {
  private static final List<String> TARGETS = List.of("pools/pool");

  /// Takes the outcome of one change, exactly once.
  @FunctionalInterface
  public interface Pending {
    /// Returns whether it could be recorded or not: what was done is done.
    ///
    /// @param failure why it was not done, or not all of it; null when it was
    void end(@Nullable Record report, @Nullable String failure);
  }

  /// Does `work`, whose report goes into the record of the pool, if that has one.
  <T extends Record> T run(PoolRef location, String verb, PoolRef.Work<T> work) throws IOException {
    var home = location.home();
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
  public Pending begin(Path directory, String verb) throws IOException {
    var configuration = PoolConfiguration.read(directory, null, environment);
    if (configuration.isEmpty()) {
      return (_, _) -> {};
    }
    var intent = AuditEntry.of(environment.actor(), "local", verb, AuditResult.DONE, "");
    try {
      return begin(
          LocalOperations.open(environment, configuration, false), intent.about(TARGETS, ""));
    } catch (IOException | RuntimeException e) { // the database has those of its own
      var shortage = Agent.reserveOf(configuration.get()).shortage();
      var refusal = "nothing was done, as it could not be recorded: ";
      throw shortage.isPresent()
          ? new StorageException.OutOfSpace(refusal + shortage.get() + "; free some space there")
          : new IOException(refusal + e.getMessage(), e);
    }
  }

  private Pending begin(LocalOperations operations, AuditEntry intent) throws IOException {
    PendingChange pending;
    try {
      pending = operations.begin(intent);
    } catch (IOException | RuntimeException e) {
      operations.close();
      throw e;
    }
    long begunNanos = System.nanoTime();
    return (report, failure) -> {
      var fields = Difference.of(null, Records.toTree(report)).after();
      var outcome =
          (failure == null
                  ? intent.outcome(AuditResult.DONE, "")
                  : intent.outcome(AuditResult.FAILED, failure))
              .ran(List.of(), Duration.ofNanos(System.nanoTime() - begunNanos), Optional.empty())
              .changed(new TreeMap<>(), new TreeMap<>(fields));
      try (operations) {
        pending.end(List.of(outcome));
      } catch (IOException | RuntimeException e) {
        warnings.accept("the outcome is not in the record: " + e.getMessage());
      }
    };
  }
}
