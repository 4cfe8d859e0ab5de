package io.lumeo.server;

import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.http.CallerIdentity;
import io.lumeo.rest.RequestAuditEvent;
import io.lumeo.rest.RequestAuditor;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Stands in for the audit log while the state is unavailable. It rejects every change but an
/// extension of the pool, for which writes may be waiting, even those of the state's own database.
///
/// @param cause supplies the reason why the state is unavailable
record UnauditedChangeRejector(Supplier<Throwable> cause, PendingAuditEvents events)
    implements RequestAuditor {
  private static final System.Logger LOG =
      System.getLogger(UnauditedChangeRejector.class.getName());

  @Override
  public void admit(CallerIdentity caller, String verb) throws IOException {
    if (!verb.equals("plan.apply")) { // guard() sees the plan
      throw rejection();
    }
  }

  /// Returns a pool that applies only extensions, after it has durably recorded them.
  StorageSystem guard(StorageSystem pool, Path directory) {
    return new ForwardingStorageSystem(pool) {
      @Override
      public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
        if (!(plan.change() instanceof Change.ExtendPoolData
            || plan.change() instanceof Change.ExtendPoolMetadata)) {
          throw StorageException.withContext("change the pool", rejection());
        }
        var description =
            plan.steps().stream().map(step -> step.title()).collect(Collectors.joining("; "));
        var result = AuditResult.FAILED;
        try {
          events.addPoolChange("pool.request-extension", AuditResult.DONE, description);
          events.save(directory);
          var outcome = super.apply(plan, progress);
          result = AuditResult.DONE;
          return outcome;
        } catch (IOException e) {
          throw StorageException.from("record the extension", e);
        } finally {
          events.addPoolChange("pool.extend", result, description);
        }
      }
    };
  }

  private StorageException rejection() {
    var failure = cause.get();
    var message =
        "the change was rejected because it cannot be audited: "
            + ComponentSupervisor.reasonOf(failure);
    return failure instanceof StorageException.OutOfSpace
        ? new StorageException.OutOfSpace(message)
        : new StorageException.Unavailable(message);
  }

  @Override
  public void record(RequestAuditEvent event) {
    LOG.log(
        System.Logger.Level.INFO,
        "request {0} on {1} while the state is unavailable: {2}",
        event.verb(),
        event.object(),
        event.outcome());
  }
}
