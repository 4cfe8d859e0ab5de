package io.lumeo.server;

import io.lumeo.block.StorageException;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.http.CallerIdentity;
import io.lumeo.rest.RequestAuditEvent;
import io.lumeo.rest.RequestAuditor;
import java.io.IOException;
import java.util.function.Supplier;

/// Stands in for the audit log while the state is unavailable: it rejects every change.
///
/// @param cause supplies the reason why the state is unavailable
record UnauditedChangeRejector(Supplier<Throwable> cause) implements RequestAuditor {
  private static final System.Logger LOG =
      System.getLogger(UnauditedChangeRejector.class.getName());

  @Override
  public void admit(CallerIdentity caller, String verb) throws IOException {
    var failure = cause.get();
    var message =
        "the change was rejected because it cannot be audited: "
            + ComponentSupervisor.reasonOf(failure);
    throw failure instanceof StorageException.OutOfSpace
        ? new StorageException.OutOfSpace(message)
        : new StorageException.Failed(message);
  }

  @Override
  public void record(RequestAuditEvent event) {
    LOG.log(
        System.Logger.Level.INFO,
        "operation {0} on {1} was rejected because it cannot be audited",
        event.verb(),
        event.object());
  }
}
