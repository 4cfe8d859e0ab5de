package io.lumeo.service.mount;

import io.lumeo.block.TrustedDirectory;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// Resumes the attachments whose proxy or freezing process has died, every five seconds. Each
/// daemon that runs as root has one.
public final class AttachmentRecoveryJob implements AutoCloseable {
  private static final Logger LOG = System.getLogger(AttachmentRecoveryJob.class.getName());
  private static final int PERIOD_SECONDS = 5;

  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("attachment-recovery").factory());

  private AttachmentRecoveryJob() {}

  /// Starts the job. It does nothing unless the process is root.
  public static AttachmentRecoveryJob start() {
    var job = new AttachmentRecoveryJob();
    if (TrustedDirectory.callerIsRoot()) {
      var _ =
          job.thread.scheduleWithFixedDelay(
              AttachmentRecoveryJob::run, 0, PERIOD_SECONDS, TimeUnit.SECONDS);
    }
    return job;
  }

  private static void run() {
    try {
      LocalAttachmentController.SYSTEM.recover();
    } catch (IOException | RuntimeException e) {
      LOG.log(Level.WARNING, "cannot check the attachments: {0}", e.getMessage());
    }
  }

  @Override
  public void close() {
    thread.shutdown();
  }
}
