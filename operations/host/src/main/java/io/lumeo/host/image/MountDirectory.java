package io.lumeo.host.image;

import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.filesystem.FileSystemTools;
import io.lumeo.filesystem.MountTable;
import io.lumeo.host.TemporaryProxy;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

/// The private directory with the mount points, sockets and proxies of one [ImageMounter]. It is
/// named after its process, and what a killed process leaves is removed when the next one is
/// created. Thread-safe.
final class MountDirectory implements Closeable {
  private static final System.Logger LOG = System.getLogger(MountDirectory.class.getName());
  private static final Path ROOT = Path.of("/run/lumeo-images");
  private static final String PROXY = "proxy";
  private static final FileSystemTools FILE_SYSTEMS = new FileSystemTools(new ExternalToolRunner());

  private final Path path;
  private final AtomicInteger counter = new AtomicInteger();

  private MountDirectory(Path path) {
    this.path = path;
  }

  static MountDirectory create() throws IOException {
    // A process ID says nothing about a container that shares /run.
    var namespace = Files.readSymbolicLink(Path.of("/proc/self/ns/pid")).toString();
    var prefix = namespace.replaceAll("\\D", "") + "-";
    var name = Pattern.compile(prefix + "(\\d{1,9})-.*");
    for (var other : children(Files.createDirectories(ROOT))) {
      var owner = name.matcher(String.valueOf(other.getFileName()));
      if (owner.matches() && ProcessHandle.of(Long.parseLong(owner.group(1))).isEmpty()) {
        try {
          new MountDirectory(other).close();
        } catch (IOException e) {
          // Another process may be removing it too. Otherwise the next one tries again.
          LOG.log(System.Logger.Level.DEBUG, "cannot remove {0}: {1}", other, e.getMessage());
        }
      }
    }
    return new MountDirectory(
        Files.createTempDirectory(ROOT, prefix + ProcessHandle.current().pid() + "-"));
  }

  /// Returns a path that has not been used.
  Path newFile(String purpose) {
    return path.resolve(purpose + counter.incrementAndGet());
  }

  Path newMountPoint() throws IOException {
    return Files.createDirectory(newFile("mount"));
  }

  TemporaryProxy newProxy() throws IOException {
    return new TemporaryProxy(Files.createDirectory(newFile(PROXY)));
  }

  /// Unmounts even if files are open; their reads fail once the image is closed.
  static void unmount(Path mountPoint) throws IOException {
    FILE_SYSTEMS.unmountLazily(mountPoint.toString());
  }

  /// Removes a mount and its bind mounts, if it exists.
  static void unmountEverywhere(Path mountPoint) throws IOException {
    unmountEverywhere(MountTable.read(), mountPoint);
  }

  private static void unmountEverywhere(MountTable table, Path mountPoint) throws IOException {
    var mount = table.at(mountPoint.toString());
    if (mount.isEmpty()) {
      return;
    }
    var device = mount.get().device();
    for (var same : table.of(device, List.of()).reversed()) {
      // An earlier unmount may have propagated to it, or another file system may cover it.
      if (MountTable.read()
          .at(same.target())
          .filter(it -> it.device().equals(device))
          .isPresent()) {
        FILE_SYSTEMS.unmountLazily(same.target());
      }
    }
  }

  @Override
  public void close() throws IOException {
    var table = MountTable.read();
    for (var child : children(path)) {
      if (String.valueOf(child.getFileName()).startsWith(PROXY)) {
        new TemporaryProxy(child).stop();
        for (var file : children(child)) {
          Files.deleteIfExists(file);
        }
      }
      unmountEverywhere(table, child);
      Files.deleteIfExists(child);
    }
    Files.deleteIfExists(path);
  }

  private static List<Path> children(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      return files.toList();
    }
  }
}
