package io.lumeo.service;

import io.lumeo.problem.SystemLabels;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The caller of a service: its options for one request, and the callbacks that the service invokes
/// while it runs. The defaults suit an unattended caller. Called on the request's thread.
public interface UserInteraction {
  /// Whether to validate and plan only.
  default boolean dryRun() {
    return false;
  }

  /// Requests confirmation of an irreversible step. Not called in a dry run.
  ///
  /// @param loss describes the loss, as a clause in the future tense
  /// @return whether the consent covers exactly this loss, so that the plan must not be recomputed
  default boolean confirm(String loss) throws IOException {
    return false;
  }

  /// Whether [#confirm] prompts the user instead of confirming automatically.
  default boolean prompts() {
    return false;
  }

  /// Receives a warning or a status message.
  default void warn(String message) {}

  /// Shows what the next confirmation approves. Nothing may be cut or masked, not even a URL's
  /// password, because an attacker could hide a command there.
  ///
  /// @param line printable ASCII
  default void disclose(String line) {
    warn(line);
  }

  /// Opens a progress listener, which can also cancel the work.
  default CloseableProgressMonitor progress(ProgressActivity activity) {
    return CloseableProgressMonitor.NONE;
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

  /// Checks that the caller may read a snapshot of a volume other than the one being changed.
  ///
  /// @throws IOException if access is denied
  default void requireAccess(StorageAddress snapshot) throws IOException {}

  /// Whether the caller may read the content of every volume, and delete backups.
  default boolean isAdministrator() {
    return true;
  }

  /// Whether the caller already has this process's access to files and programs.
  default boolean hasHostAccess() {
    return true;
  }

  /// Reports whether the service audits the outcome from now on, so that the caller does not.
  default void setAudited(boolean isAudited) {}

  /// Reports the labels of systems that the request has opened, which its results may name.
  default void onOpen(SystemLabels systems) {}

  /// Reports the ID of the plan that is about to be applied.
  default void onApply(String plan) {}

  /// Reports the completed changes of a request whose next change has failed.
  default void onPartialCompletion(ChangeSetResult report) {}
}
