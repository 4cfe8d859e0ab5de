package io.lumeo.compatibility;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.TestMountCleaner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;

/// Attaches NBD exports through nbdfuse and loop devices and mounts their file systems. Closing
/// undoes everything in reverse order. Needs root and `/dev/fuse`.
public final class HostMounts implements AutoCloseable {
  private final Path directory;
  private final Deque<Runnable> undo = new ArrayDeque<>();

  public HostMounts(Path directory) {
    this.directory = directory;
  }

  /// Attaches the export and returns the device name, such as `/dev/loop3`.
  public String attach(String uri) throws IOException {
    var point = Files.createTempDirectory(directory, "nbdfuse");
    var pidFile = Path.of(point + ".pid");
    var server =
        ExternalTool.named("nbdfuse")
            .start("--pidfile", pidFile, point, uri)
            .await(() -> Files.exists(pidFile));
    undo.push(() -> {
      try (server) {
        ExternalTool.named("fusermount3").run("-u", point).expectSuccess();
        server.awaitEnd();
      }
    });
    String device =
        ExternalTool.named("losetup")
            .run("--find", "--show", point.resolve("nbd"))
            .expectSuccess()
            .stdout()
            .strip();
    undo.push(() -> ExternalTool.named("losetup").run("--detach", device).expectSuccess());
    return device;
  }

  /// Mounts the device and returns the mount point.
  public Path mount(String device, String options) throws IOException {
    var point = Files.createTempDirectory(directory, "mount");
    ExternalTool.named("mount").run("-o", options, device, point).expectSuccess();
    undo.push(() -> TestMountCleaner.unmount(point));
    return point;
  }

  /// Undoes the most recent remaining mount or attach.
  public void undoLast() {
    undo.pop().run();
  }

  @Override
  public void close() {
    while (!undo.isEmpty()) {
      undoLast();
    }
  }
}
