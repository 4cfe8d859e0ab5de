package io.lumeo.service.backup;

import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.remote.RemotePoolConnector;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// Resumes a copy to or from a pool on another machine after a broken link or a restart of that
/// machine. For one use.
final class ReconnectingTransfer implements ProgressMonitor {
  /// How long it tries without getting further.
  private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(10);

  private static final Duration PAUSE = Duration.ofSeconds(2);

  private final ServiceContext context;
  private final List<StorageSystem> remote;
  private final ProgressMonitor progress;
  private long furthestBytes;
  private long advancedNanos;

  /// One attempt at the copy, which resumes earlier ones.
  @FunctionalInterface
  interface Attempt<T> {
    T run(ProgressMonitor progress) throws IOException;
  }

  ReconnectingTransfer(ServiceContext context, SnapshotCopyRun.Job job, ProgressMonitor progress) {
    this.context = context;
    this.remote =
        Stream.of(job.from().system(), job.to().host().system())
            .filter(system -> system.extension(RemotePoolConnector.class).isPresent())
            .toList();
    this.progress = progress;
    this.advancedNanos = context.time().nanos();
  }

  <T> T run(Attempt<T> attempt) throws IOException {
    boolean wasInterrupted = false;
    while (true) {
      try {
        return attempt.run(this);
      } catch (StorageException.Unavailable lost) {
        if (remote.isEmpty()) {
          throw lost;
        }
        context.warn(
            "%s; trying to resume for %s"
                .formatted(lost.getMessage(), HumanFormat.duration(RETRY_TIMEOUT)));
        wasInterrupted = true;
        awaitConnection(lost);
      } catch (StorageException.Busy busy) {
        // The other end of the old connection may not have noticed yet.
        if (!wasInterrupted) {
          throw busy;
        }
        awaitConnection(busy);
      }
    }
  }

  @Override
  public void report(String activity, long done, long total) {
    if (done > furthestBytes) {
      furthestBytes = done;
      advancedNanos = context.time().nanos();
    }
    progress.report(activity, done, total);
  }

  @Override
  public void waiting(String reason) {
    progress.waiting(reason);
  }

  @Override
  public boolean isCancelled() {
    return progress.isCancelled();
  }

  @Override
  public Duration timeLimit(Duration maximum) {
    return progress.timeLimit(maximum);
  }

  private void awaitConnection(StorageException first) throws StorageException {
    for (var last = first; context.time().nanos() - advancedNanos < RETRY_TIMEOUT.toNanos(); ) {
      pause(last);
      try {
        for (var system : remote) {
          var _ = system.inventory(InventoryScope.POOLS);
        }
        return;
      } catch (StorageException.Unavailable
          | StorageException.Busy
          | StorageException.NotFound notYet) {
        last = notYet; // after a boot, its disk may be mounted later than sshd starts
      }
    }
    throw first;
  }

  private void pause(StorageException reason) throws StorageException.Cancelled {
    progress.waiting(reason.getMessage());
    try {
      context.time().newWakeup().await(PAUSE);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    if (progress.isCancelled() || Thread.currentThread().isInterrupted()) {
      throw new StorageException.Cancelled("the copy was cancelled; the next attempt resumes it");
    }
  }
}
