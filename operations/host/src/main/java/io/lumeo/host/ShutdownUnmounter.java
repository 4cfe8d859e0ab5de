package io.lumeo.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.commands.ShellScripts;
import io.lumeo.common.RetryWindow;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.filesystem.SysfsBlockDevice;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;

/// Releases all attachments at shutdown: after their users have stopped, and before their servers.
///
/// Ordering the mount units is not enough. A program can use a mount without declaring that, and
/// systemd stops the server even if an unmount fails. It also takes a manual mount for a local one,
/// which cannot be ordered after a service.
public final class ShutdownUnmounter {
  private static final DeviceAttacher DEVICES = DeviceAttacher.SYSTEM;
  private static final ExternalToolRunner TOOLS = DEVICES.tools();
  private static final String SYSTEMD = "systemd";
  private static final String UNIT_PREFIX = "lumeo-unmount-";

  private static final Path RELEASED = DEVICES.root().resolve("released");

  /// It must be run from a file: systemd 252 corrupts a `$` in the command of a transient unit at
  /// the next reload.
  private static final String STOP_SCRIPT =
      ShellScripts.read(ShutdownUnmounter.class.getResourceAsStream("shutdown.sh"));

  /// Prints `Id=UNIT` for each unit that is stopping. Those that wait for this one are still
  /// active. Unlike `busctl`, it works after the D-Bus daemon has stopped.
  private static final List<String> STOPPING_UNITS =
      List.of("systemctl", "show", "--state=deactivating", "--property=Id", "*");

  /// Other units have their own timeouts. systemd cuts the power after 30 minutes.
  private static final Duration USERS_TIMEOUT = Duration.ofMinutes(15);

  private static final Duration STOP_TIMEOUT = USERS_TIMEOUT.plusMinutes(10);

  /// Longer than a cluster takes to fail over. The writes to a full pool may never end.
  private static final Duration STALL_TIMEOUT = Duration.ofMinutes(2);

  private static final Duration POLL = Duration.ofMillis(200);

  private ShutdownUnmounter() {}

  /// Starts a transient unit that calls [#run] when it stops. Attachments with the same servers
  /// share one. Does nothing without systemd, or in a program that `bin/lumeo` has not started.
  static void register(Attachment attachment) throws IOException {
    var launcher = System.getProperty("lumeo.command");
    if (launcher == null || !ExternalToolRunner.hasSystemd()) {
      return;
    }
    var after =
        String.join(
            " ", StorageUnits.neededBy(attachment).stream().map(StorageUnits::quoted).toList());
    var program = Path.of(launcher).toAbsolutePath().normalize();
    var unit = UNIT_PREFIX + UUID.nameUUIDFromBytes((after + program).getBytes(UTF_8));
    if (Files.exists(Path.of("/run/systemd/transient", unit + ".service"))) {
      return;
    }
    var script = DEVICES.root().resolve("shutdown.sh");
    var draft =
        Files.writeString(Files.createTempFile(DEVICES.root(), "shutdown", null), STOP_SCRIPT);
    Files.move(draft, script, StandardCopyOption.ATOMIC_MOVE);
    var created =
        TOOLS.run(
            SYSTEMD,
            List.of(
                "systemd-run",
                "--unit=" + unit,
                "--description=Lumeo: attached volumes",
                "--no-block",
                "--collect",
                "--remain-after-exit",
                "--setenv=LAUNCHER=" + program,
                "--setenv=JAVA_HOME=" + System.getProperty("java.home"),
                "--setenv=LUMEO_SUPERVISED=1", // a checkout must not start a build
                "--property=After=" + after,
                "--property=IgnoreOnIsolate=yes",
                "--property=UMask=0077", // no other user can hold the lock
                "--property=TimeoutStopSec=" + STOP_TIMEOUT.toSeconds(),
                "--property=ExecStop=/usr/bin/env flock --close %s/shutdown.lock sh %s"
                    .formatted(DEVICES.root(), script),
                "true"));
    // The unit may exist already. Its start must not wait for the servers of other volumes.
    var started =
        TOOLS.run(SYSTEMD, List.of("systemctl", "start", "--job-mode=ignore-dependencies", unit));
    if (started.exitCode() != 0) {
      throw new StorageException.Unavailable(
          "cannot register '%s' for unmounting at shutdown: %s; %s"
              .formatted(attachment.displayName(), created.reason(), started.reason()));
    }
  }

  /// Releases all attachments, if the machine is shutting down.
  ///
  /// @param warnings receives a line for each volume that is not released cleanly
  /// @return false if the machine is not shutting down
  /// @throws IOException if systemd or the attachments cannot be queried
  public static boolean run(Consumer<String> warnings) throws IOException {
    if (!TOOLS
        .run(SYSTEMD, List.of("systemctl", "is-system-running"))
        .output()
        .equals("stopping")) {
      return false;
    }
    DEVICES
        .list(it -> !it.isOwnDevice())
        .forEach((attachment, device) ->
            Thread.ofPlatform().daemon().start(() -> abortIfStalled(attachment, device, warnings)));
    abortUnserved(warnings);
    awaitUsers();
    var innermostFirst =
        LocalAttachmentController.SYSTEM.list(it -> !it.isOwnDevice()).stream()
            .sorted(Comparator.comparingInt(ShutdownUnmounter::depth).reversed());
    for (var status : innermostFirst.toList()) {
      try {
        if (status.attachment().isRemote()) {
          awaitWritten(status);
        }
        VolumeMounter.unmount(status.attachment().id(), true);
      } catch (IOException e) {
        flush(status);
        abort(
            status.attachment(),
            "it was flushed, but is still in use: " + e.getMessage(),
            warnings);
      }
    }
    // systemd has unmounted these, and the daemon may not finish while the network is up.
    for (var attachment : DEVICES.records(Attachment::isRemote)) {
      DEVICES.removeIfIncomplete(attachment.id());
    }
    Files.writeString(RELEASED, "");
    return true;
  }

  /// No local server can start any more, so its users would wait in vain.
  private static void abortUnserved(Consumer<String> warnings) throws IOException {

    for (var attachment : DEVICES.list(it -> !it.isOwnDevice()).keySet()) {
      DEVICES.tryToRecover(attachment);
      if (attachment.isRemote() && !DEVICES.hasLostProxy(attachment)) {
        continue; // its server may return; see abortIfStalled
      }
      DEVICES
          .problem(attachment)
          .ifPresent(problem -> abort(attachment, "unwritten data is lost: " + problem, warnings));
    }
  }

  /// A server may listen and still complete nothing, such as a gateway whose cluster is off.
  private static void abortIfStalled(
      Attachment attachment, Path device, Consumer<String> warnings) {
    try {
      SysfsBlockDevice.of(device).awaitStall(STALL_TIMEOUT);
      abort(attachment, "unwritten data is lost: its storage does not respond", warnings);
    } catch (IOException _) {
      // The device has been removed.
    }
  }

  /// Looks twice, because no unit is stopping for a moment between two that are ordered.
  private static void awaitUsers() throws IOException {
    var retries = new RetryWindow(USERS_TIMEOUT, POLL);
    int idle = 0;
    do {
      idle = namesOtherUnit(TOOLS.run(SYSTEMD, STOPPING_UNITS).output()) ? 0 : idle + 1;
    } while (idle < 2 && retries.awaitNextAttempt());
  }

  /// Whether the output of [#STOPPING_UNITS] has a unit other than those that call this class.
  static boolean namesOtherUnit(String properties) {
    return properties
        .lines()
        .anyMatch(it -> it.startsWith("Id=") && !it.startsWith("Id=" + UNIT_PREFIX));
  }

  /// Returns when the server has all cached data, or [#abortIfStalled] has given up and reported
  /// it.
  private static void awaitWritten(AttachmentStatus status) throws IOException {
    for (var mountPoint : status.mountPoints()) {
      TOOLS.run("coreutils", List.of("sync", "--file-system", mountPoint));
    }
    TOOLS.run("coreutils", List.of("sync", status.device()));
  }

  private static int depth(AttachmentStatus status) {
    return status.mountPoints().stream().mapToInt(String::length).max().orElse(0);
  }

  /// The remount fails if a file is open for writing; the next mount then replays the journal. A
  /// global sync also reaches the file systems on a partition or on an encrypted device.
  private static void flush(AttachmentStatus status) throws IOException {
    TOOLS.run(
        "mount", List.of("mount", "--options-source=mtab", "-o", "remount,ro", status.device()));
    TOOLS.run("coreutils", List.of("sync"));
  }

  /// A failure must not keep the other volumes from being released.
  private static void abort(Attachment attachment, String reason, Consumer<String> warnings) {
    warnings.accept("disconnecting '%s'; %s".formatted(attachment.displayName(), reason));
    try {
      DEVICES.abort(attachment.id());
    } catch (IOException e) {
      warnings.accept(
          "cannot disconnect '%s': %s".formatted(attachment.displayName(), e.getMessage()));
    }
  }
}
