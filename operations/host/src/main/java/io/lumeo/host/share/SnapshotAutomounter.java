package io.lumeo.host.share;

import io.lumeo.block.StorageException;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.filesystem.MountTable;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;

/// Shows the snapshots of a volume through an `automount` process of its own, which calls
/// `mount.lumeo` when a program enters one, and unmounts it when it is unused. The host's own
/// automounter is not involved.
record SnapshotAutomounter(Path directory) implements ShareServer {
  /// How long an unused snapshot stays mounted, and so cannot be deleted.
  private static final Duration EXPIRY = Duration.ofMinutes(1);

  /// Samba finds a snapshot by the time in its name; see [SambaServer#section].
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("'@GMT-'uuuu.MM.dd-HH.mm.ss").withZone(ZoneOffset.UTC);

  private static final Pattern WORD = Pattern.compile("\\w[\\w+.-]{0,199}");
  private static final Pattern MOUNT_POINT = Pattern.compile("(.*) file:");

  @Override
  public void publish(VolumeShare share) throws IOException {
    var key = share.key();
    var master = master(share, file(key, ".map"));
    if (hasStopped(key) || !ShareTools.read(file(key, ".master")).equals(Optional.of(master))) {
      withdraw(key);
    }
    ShareTools.requireInstalled("autofs", "automount");
    boolean hasChanged = ShareTools.write(file(key, ".map"), map(share));
    var running = process(key);
    if (running.isEmpty()) {
      requireUnused(Path.of(share.snapshotDirectory()));
      var _ = ShareTools.write(file(key, ".master"), master);
      start(share);
    } else if (hasChanged) {
      ShareTools.run("kill", "-HUP", Long.toString(running.get().pid()));
    }
  }

  /// A program that is inside a snapshot keeps that until it leaves.
  @Override
  public void withdraw(String key) throws IOException {
    process(key).ifPresent(ProcessHandle::destroyForcibly);
    var master = MOUNT_POINT.matcher(ShareTools.read(file(key, ".master")).orElse(""));
    if (master.lookingAt()) {
      var mountPoint = master.group(1).replace("\\ ", " ");
      if (MountTable.read().hasAutomountAt(mountPoint)) {
        ShareTools.run("umount", "--lazy", "--no-canonicalize", mountPoint);
      }
      removeIfEmpty(Path.of(mountPoint));
    }
    for (var suffix : List.of(".pid", ".map", ".master")) {
      Files.deleteIfExists(file(key, suffix));
    }
  }

  @Override
  public boolean hasStopped(String key) throws IOException {
    return process(key).isEmpty();
  }

  /// With `strictexpire`, a monitor that measures all file systems keeps no snapshot mounted.
  private static String master(VolumeShare share, Path map) {
    return "%s file:%s browse,strictexpire --timeout=%d --negative-timeout=5\n"
        .formatted(share.snapshotDirectory().replace(" ", "\\ "), map, EXPIRY.toSeconds());
  }

  /// The pool's owner writes the snapshots, and must not choose which of the kernel's file system
  /// drivers reads them.
  static String map(VolumeShare share) throws StorageException {
    var snapshots = Objects.requireNonNull(share.snapshots());
    var type = share.mount().type();
    if (!List.of("ext4", "xfs").contains(type)) {
      throw new StorageException.Unsupported("only ext4 and XFS are supported, not " + type);
    }
    var options = "-fstype=lumeo,ro,wait=10s,fs=" + type;
    if (snapshots.keyFile() != null) {
      options += ",\"key-file=%s\"".formatted(SharePathValidator.requirePlain(snapshots.keyFile()));
    }
    var system = SharePathValidator.requirePlain(snapshots.system());
    var text = new StringBuilder();
    for (var snapshot : snapshots.entries()) {
      // A line that begins with + would include another map.
      var name = snapshot.name().replaceFirst("^[+.]", "_");
      if (WORD.matcher(name).matches() && WORD.matcher(snapshot.uuid()).matches()) {
        text.append(
            "%s%s %s \":%s:%s\"\n"
                .formatted(
                    name, TIME.format(snapshot.takenAt()), options, system, snapshot.uuid()));
      }
    }
    return text.toString();
  }

  private static void requireUnused(Path mountPoint) throws IOException {
    removeIfEmpty(mountPoint);
    if (Files.exists(mountPoint, LinkOption.NOFOLLOW_LINKS)) {
      throw new StorageException.AlreadyExists("%s exists; move it away".formatted(mountPoint));
    }
    Files.createDirectory(mountPoint); // in a sticky directory, no other user can replace it now
  }

  private static void removeIfEmpty(Path mountPoint) throws IOException {
    try {
      if (Files.isDirectory(mountPoint, LinkOption.NOFOLLOW_LINKS)) {
        Files.delete(mountPoint);
      }
    } catch (DirectoryNotEmptyException _) {
      // It is not Lumeo's.
    }
  }

  /// `automount` returns when its daemon is ready.
  private void start(VolumeShare share) throws IOException {
    var command = new ArrayList<>(ExternalToolRunner.ownScope("snapshot directory"));
    command.addAll(
        List.of(
            "env",
            "LUMEO_SUPERVISED=1",
            "JAVA_HOME=" + System.getProperty("java.home"),
            "automount",
            "--dont-check-daemon",
            "--pid-file",
            file(share.key(), ".pid").toString(),
            file(share.key(), ".master").toString()));
    var result = new ExternalToolRunner().run("autofs", command);
    if (!MountTable.read().hasAutomountAt(share.snapshotDirectory())) {
      withdraw(share.key());
      throw new StorageException.Unavailable(
          Files.readString(Path.of("/proc/filesystems")).contains("\tautofs\n")
              ? "automount did not start: %s; see the system log".formatted(result.reason())
              : "this kernel has no autofs; load that module, or mount each snapshot yourself");
    }
  }

  /// Empty if it has exited, even if another process has its ID.
  private Optional<ProcessHandle> process(String key) throws IOException {
    var master = file(key, ".master").toString();
    return ShareTools.read(file(key, ".pid"))
        .map(String::strip)
        .filter(pid -> pid.matches("[0-9]{1,9}"))
        .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid)))
        .filter(it -> it.info().commandLine().orElse("").endsWith(master));
  }

  private Path file(String key, String suffix) {
    return directory.resolve(key + suffix);
  }
}
