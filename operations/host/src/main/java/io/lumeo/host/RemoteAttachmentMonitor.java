package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.block.linux.TcpKeepaliveTuner;
import io.lumeo.common.RetryWindow;
import io.lumeo.filesystem.ExternalToolRunner;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// The process that accompanies the attachment of a [RemoteVolume], on a machine that may run no
/// other part of Lumeo. It restarts the proxy, follows the volume's growth, fails the I/O after a
/// revocation, and tells the server when the device is gone.
public final class RemoteAttachmentMonitor {
  private static final Logger LOG = System.getLogger(RemoteAttachmentMonitor.class.getName());
  private static final DeviceAttacher DEVICES = DeviceAttacher.SYSTEM;
  private static final Duration DEVICE_INTERVAL = Duration.ofMillis(500);
  private static final Duration SERVER_INTERVAL = Duration.ofSeconds(5);
  private static final Duration RELEASE_TIMEOUT = Duration.ofHours(1);
  private static final int KEEPALIVE_SECONDS = 5;

  private interface Check {
    void run() throws IOException;
  }

  private final Attachment attachment;
  private final RemoteVolume volume;
  private final Map<String, String> lastFailures = new HashMap<>();
  private long sizeBytes;
  private boolean aborted;

  private RemoteAttachmentMonitor(Attachment attachment) {
    this.attachment = attachment;
    this.volume = Objects.requireNonNull(attachment.source().remote());
    this.sizeBytes = volume.sizeBytes();
  }

  /// Monitors the attachment with this ID, and returns when it has ended.
  ///
  /// @throws IOException if it cannot be removed, or the server cannot be told
  public static void run(String id) throws IOException {
    for (var attachment : DEVICES.records(it -> it.id().equals(id) && it.isRemote())) {
      new RemoteAttachmentMonitor(attachment).monitor();
    }
  }

  /// Does nothing in a program that `bin/lumeo` has not started.
  static void start(Attachment attachment) throws IOException {
    var launcher = System.getProperty("lumeo.command");
    if (launcher == null) {
      return;
    }
    var command = new ArrayList<>(ExternalToolRunner.ownScope("monitor of a remote volume"));
    command.addAll(
        List.of(
            "env",
            "-C",
            "/",
            "LUMEO_SUPERVISED=1",
            "JAVA_HOME=" + System.getProperty("java.home"),
            "setsid",
            "-f",
            "sh",
            "-c",
            "exec \"$@\" >\"$0\" 2>&1",
            DEVICES.directory(attachment.id()).resolve("monitor.log").toString(),
            Path.of(launcher).toAbsolutePath().toString(),
            "service",
            "monitor",
            attachment.id()));
    DEVICES.tools().runChecked("util-linux", command);
  }

  private void monitor() throws IOException {
    try (var checks = Executors.newSingleThreadScheduledExecutor()) {
      var _ =
          checks.scheduleWithFixedDelay(
              this::checkAll, 1, SERVER_INTERVAL.toSeconds(), TimeUnit.SECONDS);
      while (!DEVICES.removeIfEnded(attachment)) {
        LockSupport.parkNanos(DEVICE_INTERVAL.toNanos()); // sysfs has no notification
      }
    }
    var retries = new RetryWindow(RELEASE_TIMEOUT, SERVER_INTERVAL);
    while (true) {
      try {
        attachment.source().release();
        return;
      } catch (StorageException.Failed e) {
        if (!retries.awaitNextAttempt()) {
          throw e;
        }
      }
    }
  }

  private void checkAll() {
    if (aborted) {
      return;
    }
    check("restart the proxy", () -> DEVICES.recover(attachment));
    check("shorten the keepalive time", this::shortenKeepalive);
    check("follow the volume's state", this::followServer);
  }

  private void check(String action, Check check) {
    try {
      check.run();
      lastFailures.remove(action);
    } catch (IOException | RuntimeException e) {
      if (!e.toString().equals(lastFailures.put(action, e.toString()))) {
        LOG.log(Level.WARNING, "cannot {0}: {1}", action, e.getMessage());
      }
    }
  }

  /// QEMU has only the system's default. It would wait two hours for the reply of a server that has
  /// lost power.
  private void shortenKeepalive() throws IOException {
    var proxy = DEVICES.proxy(DEVICES.directory(attachment.id())).process();
    if (proxy.isPresent()) {
      TcpKeepaliveTuner.apply(proxy.get().pid(), KEEPALIVE_SECONDS);
    }
  }

  private void followServer() throws IOException {
    long currentBytes;
    try {
      currentBytes = volume.resolve().sizeBytes();
    } catch (StorageException.NotFound e) {
      // The proxy would wait ten minutes to reconnect. It may have older credentials that still
      // work.
      if (DEVICES.problem(attachment).isPresent()) {
        LOG.log(
            Level.ERROR, "failing all I/O of {0}: its grant was revoked", attachment.displayName());
        DEVICES.abortIfCurrent(attachment);
        aborted = true;
      }
      throw e;
    }
    if (currentBytes > sizeBytes) {
      try (var _ = DEVICES.lockSequence(attachment.id())) {
        DEVICES.grow(attachment.id(), currentBytes);
        sizeBytes = currentBytes; // a file system that cannot grow now does so at its next mount
        LocalAttachmentController.SYSTEM.grow(
            attachment.id(), currentBytes, attachment.purpose() == Attachment.Purpose.MOUNT);
      }
    }
  }
}
