package io.lumeo.compatibility.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.HostMounts;
import io.lumeo.compatibility.ServedVolumes;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests file systems on Lumeo's exports with this machine's kernel.
@Tag("thin")
@Tag("nbd")
public class FileSystemsOnOurExportIT {
  private static final long MIB = 1 << 20;
  private static final long SIZE = 512 * MIB;

  /// A file system type, with its commands and options for creating, mounting and checking it.
  enum Kind {
    EXT4("mkfs.ext4 -q", "ro,noload", "e2fsck -f -n"),
    XFS("mkfs.xfs -q -f", "ro,nouuid,norecovery", "xfs_repair -n");

    private final String make;
    private final String mountOfSnapshot;
    private final String check;

    Kind(String make, String mountOfSnapshot, String check) {
      this.make = make;
      this.mountOfSnapshot = mountOfSnapshot;
      this.check = check;
    }
  }

  @TempDir Path directory;
  private ServedVolumes served;

  /// Returns the system under test.
  public ServedVolumes serveIn(Path dir) throws IOException {
    return ServedPool.in(dir);
  }

  @BeforeEach
  void serve() throws IOException {
    served = serveIn(directory);
    served.createVolume("vol0", SIZE);
  }

  @AfterEach
  void stop() throws IOException {
    served.close();
  }

  @ParameterizedTest
  @EnumSource
  void filesSurviveUnmountAndSnapshotIsUnchanged(Kind kind) throws IOException {
    var content = Files.createDirectory(directory.resolve("content"));
    FileSystemImage.fill(content, new Random(11), 150);
    try (var mounts = new HostMounts(directory)) {
      String device = mounts.attach(served.uri("vol0"));
      run(kind.make, device);
      var mounted = mounts.mount(device, "defaults");
      ExternalTool.named("cp").run("-r", content + "/.", mounted).expectSuccess();
      mounts.undoLast();
      run(kind.check, device);
      ExternalTool.named("sync").run().expectSuccess();
      ExternalTool.named("blockdev").run("--flushbufs", device).expectSuccess();
      served.createSnapshot("snap", "vol0");

      mounted = mounts.mount(device, "defaults");
      expectSame(content, mounted);
      ExternalTool.named("rm")
          .run("-r", mounted.resolve("d1"), mounted.resolve("d2"))
          .expectSuccess();
      ExternalTool.named("sync").run("-f", mounted).expectSuccess();
      long mappedBefore = served.mappedBytes("vol0");
      trimUntilLessThan(mappedBefore, mounted);
      mounts.undoLast();
      run(kind.check, device);

      String snapshot = mounts.attach(served.uri("snap"));
      expectSame(content, mounts.mount(snapshot, kind.mountOfSnapshot));
    }
  }

  @ParameterizedTest
  @EnumSource
  @DisplayName("overwrite and break-sharing on ext4 and XFS")
  void filesOverwrittenInPlaceAreTheSnapshotsAloneAfterwards(Kind kind) throws IOException {
    var content = Files.createDirectory(directory.resolve("content"));
    FileSystemImage.fill(content, new Random(12), 60);
    try (var mounts = new HostMounts(directory)) {
      String device = mounts.attach(served.uri("vol0"));
      run(kind.make, device);
      ExternalTool.named("cp")
          .run("-r", content + "/.", mounts.mount(device, "defaults"))
          .expectSuccess();
      mounts.undoLast();
      ExternalTool.named("blockdev").run("--flushbufs", device).expectSuccess();
      served.createSnapshot("snap", "vol0");
      long before = served.exclusiveBytes("snap");

      var mounted = mounts.mount(device, "defaults");
      long overwritten = overwriteAll(mounted);
      ExternalTool.named("sync").run("-f", mounted).expectSuccess();
      var expected = directory.resolve("expected");
      ExternalTool.named("cp").run("-r", mounted, expected).expectSuccess();
      mounts.undoLast();
      run(kind.check, device);
      ExternalTool.named("blockdev").run("--flushbufs", device).expectSuccess();

      assertThat(served.exclusiveBytes("snap") - before).isGreaterThanOrEqualTo(overwritten);
      expectSame(expected, mounts.mount(device, "defaults"));
      String snapshot = mounts.attach(served.uri("snap"));
      expectSame(content, mounts.mount(snapshot, kind.mountOfSnapshot));
    }
  }

  /// XFS frees deleted files in the background, so the first trim may be too early.
  private void trimUntilLessThan(long bytes, Path mounted) throws IOException {
    var end = System.nanoTime() + TestTimeouts.HANG.toNanos();
    do {
      ExternalTool.named("fstrim").run(mounted).expectSuccess();
    } while (served.mappedBytes("vol0") >= bytes && System.nanoTime() < end);
    assertThat(served.mappedBytes("vol0")).isLessThan(bytes);
  }

  /// Overwrites every file in place and returns the number of bytes written.
  private static long overwriteAll(Path dir) throws IOException {
    var random = new Random(13);
    long overwritten = 0;
    try (var files = Files.walk(dir)) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        try (var channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
          var bytes = new byte[(int) channel.size()];
          random.nextBytes(bytes);
          overwritten += channel.write(ByteBuffer.wrap(bytes));
        }
      }
    }
    return overwritten;
  }

  private static void run(String command, String device) {
    var words = command.split(" ", 2);
    var arguments = (words[1] + " " + device).split(" ", -1);
    ExternalTool.named(words[0]).run((Object[]) arguments).expectSuccess();
  }

  private static void expectSame(Path expected, Path found) {
    ExternalTool.named("diff").run("-r", "-x", "lost+found", expected, found).expectSuccess();
  }
}
