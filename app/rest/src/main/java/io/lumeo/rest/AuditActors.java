package io.lumeo.rest;

import io.lumeo.accounts.AccountService;
import io.lumeo.http.CallerIdentity;
import io.lumeo.service.environment.LocalUser;

/// Names the callers of the API in audit records and tasks.
public final class AuditActors {
  private AuditActors() {}

  /// The caller, as the audit record names it. The owner is the user who runs the server, and has
  /// the same name as in the records of that user's commands.
  public static String of(CallerIdentity caller) {
    if (isOwner(caller)) {
      return LocalUser.current().actor();
    }
    return switch (caller.via()) {
      case OWNER, CERTIFICATE, ADDRESS, ANONYMOUS -> caller.name();
      case TOKEN -> "token:" + caller.name();
      case SESSION -> "user:" + caller.name();
    };
  }

  /// Returns whether the caller has used the owner's token or login link.
  public static boolean isOwner(CallerIdentity caller) {
    return caller.via() == CallerIdentity.AuthMethod.OWNER
        || (caller.via() == CallerIdentity.AuthMethod.SESSION
            && caller.name().equals(AccountService.OWNER));
  }
}
