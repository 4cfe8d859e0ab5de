package io.lumeo.rest.operations;

import io.lumeo.block.StorageException;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.RequestContext;
import io.lumeo.http.UserRole;
import io.lumeo.rest.AuditActors;
import io.lumeo.service.CloseableProgressMonitor;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.UserInteraction;
import io.lumeo.service.environment.LocalUser;
import io.lumeo.service.server.ServerServiceContext;
import io.lumeo.service.server.StorageSystemRegistry;
import io.lumeo.storage.naming.StorageAddress;
import java.util.List;
import java.util.Optional;

/// Connects a service to an HTTP request. The request itself is the confirmation.
public record HttpUserInteraction(
    RequestContext call, boolean dryRun, Optional<Long> expectedSequence)
    implements UserInteraction {
  static ServerServiceContext context(StorageSystemRegistry systems, RequestContext call)
      throws StorageException {
    var requester =
        new HttpUserInteraction(
            call, call.flag(ApiRoute.DRY_RUN), call.number(StorageChangeEndpoints.SEQUENCE));
    return new ServerServiceContext(systems, author(call.caller()), requester, Optional.empty());
  }

  @Override
  public CloseableProgressMonitor progress(ProgressActivity activity) {
    return new HttpProgressAdapter(call);
  }

  @Override
  public void setAudited(boolean isAudited) {
    call.markRecorded(isAudited);
  }

  @Override
  public void onApply(String plan) {
    call.linkPlan(plan);
  }

  /// Checks that the caller's scopes cover a snapshot. A rollback reads the snapshot and may delete
  /// it, and the path names only the volume.
  @Override
  public void requireAccess(StorageAddress address) throws StorageException {
    var snapshot = address.path();
    var caller = call.caller();
    if (!caller.canAccess(List.of("systems", call.pathParam("system"), "snapshots", snapshot))) {
      throw new StorageException.Denied(
          ("snapshot %s belongs to another volume and is outside the scope of token %s; ask"
                  + " an administrator for access")
              .formatted(HumanFormat.sanitize(snapshot), caller.name()));
    }
  }

  @Override
  public boolean isAdministrator() {
    return call.caller().role().includes(UserRole.ADMINISTRATOR);
  }

  /// Whether the caller has used the owner's token. A session is not enough: any administrator can
  /// create the owner's login link.
  @Override
  public boolean hasHostAccess() {
    return call.caller().via() == CallerIdentity.AuthMethod.OWNER;
  }

  static ChangeAuthor author(CallerIdentity caller) {
    return ChangeAuthor.manual(
        AuditActors.of(caller),
        AuditActors.isOwner(caller) ? LocalUser.current().name() : caller.name(),
        caller.from());
  }
}
