package io.lumeo.service;

import io.lumeo.storage.naming.Address;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The caller of a service: its terms for one request, and the callbacks that the service uses
/// while it runs. The defaults suit an unattended caller. Called on the thread of the request.
public interface Requester {
  /// Whether to validate and plan only.
  default boolean dryRun() {
    return false;
  }

  /// Confirms an irreversible step, or throws to cancel it. Not called in a dry run.
  ///
  /// @param loss what is lost, as a clause
  /// @return whether the consent is for exactly this loss, so that the plan must not be recomputed
  default boolean confirm(String loss) throws IOException {
    return false;
  }

  /// Whether [#confirm] asks a person, instead of agreeing unseen.
  default boolean prompts() {
    return false;
  }

  /// Receives a warning or a status message.
  default void warn(String message) {}

  /// Opens a progress listener, which can also cancel the work.
  default ProgressScope progress(Activity activity) {
    return ProgressScope.NONE;
  }

  default StopSignal stop() {
    return StopSignal.NEVER;
  }

  /// How long to retry a change while its object is busy.
  default Duration busyTimeout() {
    return Duration.ZERO;
  }

  /// How long a plan may run before it is stopped between two steps; null for no limit.
  default @Nullable Duration timeout() {
    return null;
  }

  /// The pool's sequence number in an earlier dry run. The change fails if it differs now.
  default Optional<Long> expectedSequence() {
    return Optional.empty();
  }

  /// Throws if the caller may not read a snapshot of a volume other than the one that it changes.
  default void requireAccess(Address snapshot) throws IOException {}

  /// Reports whether the service audits the outcome from now on, so that the caller does not.
  default void audited(boolean isAudited) {}

  /// Reports the ID of the plan that is about to be applied.
  default void applying(String plan) {}

  /// Reports the completed changes of a request whose next change has failed.
  default void partlyDone(ChangeReport report) {}
}
