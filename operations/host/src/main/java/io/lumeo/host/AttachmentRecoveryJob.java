package io.lumeo.host;

import io.lumeo.block.TrustedDirectory;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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

  /// The IDs of the attachments that are being recovered.
  private final Set<String> pending = ConcurrentHashMap.newKeySet();

  private AttachmentRecoveryJob() {}

  /// Starts the job. It does nothing unless the process is root.
  public static AttachmentRecoveryJob start() {
    var job = new AttachmentRecoveryJob();
    if (TrustedDirectory.callerIsRoot()) {
      var _ = job.thread.scheduleWithFixedDelay(job::run, 0, PERIOD_SECONDS, TimeUnit.SECONDS);
    }
    return job;
  }

  private void run() {
    try {
      var directories = new HashSet<Optional<String>>();
      for (var entry : DeviceAttacher.SYSTEM.list(it -> !it.isDirect()).entrySet()) {
        var attachment = entry.getKey();
        // One server that does not respond must not delay the attachments of the others.
        if (pending.add(attachment.id())) {
          Thread.ofPlatform().daemon().start(() -> recover(attachment, entry.getValue()));
        }
        if (directories.add(Optional.ofNullable(attachment.directory()))) {
          ShutdownUnmounter.register(attachment); // its server may have restarted in another unit
        }
      }
    } catch (IOException | RuntimeException e) {
      LOG.log(Level.WARNING, "cannot check the attachments: {0}", e.getMessage());
    }
  }

  private void recover(Attachment attachment, Path device) {
    try {
      DeviceAttacher.SYSTEM.recover(attachment);
      LocalAttachmentController.SYSTEM.thawIfAbandoned(attachment.id(), device);
      DeviceAttacher.SYSTEM.announceIfLegacy(attachment);
    } catch (IOException e) {
      LOG.log(
          Level.WARNING,
          "cannot check the attachment of {0}: {1}",
          attachment.displayName(),
          e.getMessage());
    } finally {
      pending.remove(attachment.id());
    }
  }

  @Override
  public void close() {
    thread.shutdown();
  }
}
