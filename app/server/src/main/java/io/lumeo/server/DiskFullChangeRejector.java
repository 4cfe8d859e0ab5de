package io.lumeo.server;

import io.lumeo.block.StorageException;
import io.lumeo.http.CallerIdentity;
import io.lumeo.rest.RequestAuditEvent;
import io.lumeo.rest.RequestAuditor;
import java.io.IOException;
import java.util.regex.Pattern;

/// Stands in for the audit record of a server whose state could not be opened for lack of space: it
/// refuses every change.
///
/// @param reason which disk is full
record DiskFullChangeRejector(String reason) implements RequestAuditor {
  private static final System.Logger LOG = System.getLogger(DiskFullChangeRejector.class.getName());

  /// The disk-full messages of the C library, SQLite and PostgreSQL; Java does not expose errno.
  private static final Pattern DISK_FULL_MESSAGES =
      Pattern.compile("No space left|quota exceeded|SQLITE_FULL");

  /// Whether a failure comes from a full disk.
  static boolean isCauseOf(Throwable failure) {
    var cause = failure.getCause();
    return failure instanceof StorageException.OutOfSpace
        || DISK_FULL_MESSAGES.matcher(String.valueOf(failure.getMessage())).find()
        || (cause != null && isCauseOf(cause));
  }

  /// Describes the degraded mode and its fix.
  String warning() {
    return ("%s; volumes are served, but changes, policies, alerts and accounts are disabled;"
            + " free some space on that disk and start the server again")
        .formatted(reason);
  }

  @Override
  public void admit(CallerIdentity caller, String verb) throws IOException {
    throw new StorageException.OutOfSpace(
        "the change was rejected because it cannot be audited: " + warning());
  }

  @Override
  public void record(RequestAuditEvent event) {
    LOG.log(
        System.Logger.Level.INFO,
        "operation {0} on {1} was refused: {2}",
        event.verb(),
        event.object(),
        reason);
  }
}
