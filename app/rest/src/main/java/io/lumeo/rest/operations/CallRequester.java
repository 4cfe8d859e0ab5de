package io.lumeo.rest.operations;

import io.lumeo.agent.change.Author;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.http.RequestContext;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.ApiRoute;
import io.lumeo.service.Activity;
import io.lumeo.service.ProgressScope;
import io.lumeo.service.Requester;
import io.lumeo.service.server.ServedSystems;
import io.lumeo.service.server.ServerContext;
import io.lumeo.storage.naming.StorageAddress;
import java.util.List;
import java.util.Optional;

/// Connects a service to an HTTP request. The request itself is the confirmation.
public record CallRequester(RequestContext call, boolean dryRun, Optional<Long> expectedSequence)
    implements Requester {
  static ServerContext context(ServedSystems systems, RequestContext call) throws StorageException {
    var requester =
        new CallRequester(call, call.flag(ApiRoute.DRY_RUN), call.number(ChangeResources.SEQUENCE));
    return new ServerContext(systems, author(call.caller()), requester, Optional.empty());
  }

  @Override
  public ProgressScope progress(Activity activity) {
    return new CallProgress(call);
  }

  @Override
  public void audited(boolean isAudited) {
    call.markRecorded(isAudited);
  }

  @Override
  public void applying(String plan) {
    call.linkPlan(plan);
  }

  /// A rollback reads the snapshot and may delete it, and the path names only the volume.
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

  static Author author(CallerIdentity caller) {
    return Author.byHand(actor(caller), caller.name(), caller.from());
  }

  /// The caller, as the audit record names it.
  public static String actor(CallerIdentity caller) {
    return switch (caller.via()) {
      case OWNER, CERTIFICATE, ADDRESS, ANONYMOUS -> caller.name();
      case TOKEN -> "token:" + caller.name();
      case SESSION -> "user:" + caller.name();
    };
  }
}
