package io.lumeo.filesystem;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The tools and the freeze on a loop device. Needs root.
class FileSystemToolsIT {
  private static final Duration HANG = Duration.ofMinutes(5);

  private final FileSystemTools tools = new FileSystemTools(new ExternalToolRunner());

  @TempDir private Path scratch;
  private Path device;
  private Path mountPoint;
  private Path lock;

  @BeforeEach
  void attach() throws IOException {
    mountPoint = Files.createDirectory(scratch.resolve("mnt"));
    lock = scratch.resolve("lock");
    device = Path.of(sh("truncate -s 64M image; losetup --find --show image"));
  }

  @AfterEach
  void detach() throws IOException {
    sh("! findmnt mnt || { fsfreeze -u mnt; umount mnt; }; losetup --detach " + device);
  }

  private String sh(String script) throws IOException {
    return tools
        .tools()
        .runChecked("dash", List.of("env", "-C", scratch.toString(), "sh", "-c", script));
  }

  private void resize(String size) throws IOException {
    sh("truncate -s %s image; losetup --set-capacity %s".formatted(size, device));
  }

  private MountEntry mount(FileSystemType type) throws IOException {
    tools.formatEmpty(device, type, false);
    tools.mount(device, type.typeName(), true, mountPoint, List.of());
    return MountTable.read().of(device).getFirst();
  }

  private FrozenFileSystem freeze(Duration timeout) throws IOException {
    return FrozenFileSystem.freeze(mountPoint, SysfsBlockDevice.of(device).number(), lock, timeout);
  }

  private boolean isFrozen() throws IOException {
    return sh("fsfreeze -f mnt && fsfreeze -u mnt || echo frozen").endsWith("frozen");
  }

  @Test
  void xfsIsFormattedGrownTrimmedAndSeenToFail() throws IOException {
    assertThat(tools.probe(device)).isEmpty();
    assertThatThrownBy(() -> tools.format(device, FileSystemType.named("xfs"), false))
        .hasMessageContaining("at least 300 MiB");
    resize("300M");
    var mount = mount(FileSystemType.XFS);
    resize("600M");
    assertThat(tools.unusedDeviceBytes(device)).isEqualTo(300L << 20);

    assertThat(tools.growthObstacle("xfs")).isEmpty();
    tools.grow(device, mount, Files.createTempDirectory(scratch, "private"));
    assertThat(tools.space(mount.target()).orElseThrow().sizeBytes()).isGreaterThan(500L << 20);

    // XFS frees the blocks of a deleted file in the background, but those of a truncated one at
    // once.
    long before =
        Long.parseLong(
            sh(
                "head -c 32M /dev/urandom >mnt/f; sync -f mnt; : >mnt/f; sync -f mnt; stat -c %b image"));
    tools.trim(device, mount, Files.createTempDirectory(scratch, "private"));
    assertThat(before - Long.parseLong(sh("stat -c %b image"))).isGreaterThan(60_000);

    assertThat(tools.failure(mount)).isEmpty();
    sh("xfs_io -x -c shutdown mnt");
    assertThat(tools.failure(mount)).isPresent();
  }

  @Test
  void ext4IsReplayedCheckedAndGrownOffline() throws IOException {
    var mount = mount(FileSystemType.namedOrDefault(""));
    long inodes = tools.inodes(mount.target()).used();
    sh("echo kept >mnt/f; sync mnt/f; xfs_io -x -c shutdown mnt");
    tools.unmount(mount.target());

    tools.replayJournal(device, tools.probe(device).orElseThrow(), mountPoint);
    tools.mount(device, "ext4", false, mountPoint, List.of("ro"));
    assertThat(mountPoint.resolve("f")).hasContent("kept");
    assertThat(tools.inodes(mount.target()).used()).isEqualTo(inodes + 1);
    tools.unmount(mount.target());

    resize("128M");
    assertThat(tools.repair(device, "ext4")).isEmpty();
    tools.growUnmountedExt(device);
    assertThat(tools.unusedDeviceBytes(device)).isZero();
  }

  @Test
  void deviceIsStackedOnlyOnWhatIsBelowIt() throws IOException {
    var upper = Path.of(sh("losetup --find --show " + device));
    try {
      assertThat(SysfsBlockDevice.of(upper).isStackedOn(SysfsBlockDevice.of(device))).isTrue();
      assertThat(SysfsBlockDevice.of(device).isStackedOn(SysfsBlockDevice.of(upper))).isFalse();
    } finally {
      sh("losetup --detach " + upper);
    }
  }

  @Test
  void mountOfAnotherNamespaceIsFound() throws IOException {
    tools.format(device, FileSystemType.EXT4, false);
    var process =
        new ProcessBuilder(
                MountSandbox.inMount(
                    "ext4",
                    "rw",
                    device.toString(),
                    mountPoint,
                    List.of("sh", "-c", "echo; exec cat")))
            .start();
    try (var _ = process.getOutputStream()) {
      assertThat(process.inputReader().readLine()).isEmpty();

      assertThat(MountTable.read().of(device)).isEmpty();
      assertThat(
              MountTable.readOtherNamespaces()
                  .get(Path.of("/proc/" + process.pid() + "/root"))
                  .of(device))
          .hasSize(1);
    }
    process.onExit().join();
  }

  /// As in ydb-platform/nbs#4389 and gcs-fuse-csi-driver#1497.
  @Test
  void unmountWaitsForAUserThatIsAboutToLeave() throws IOException {
    var mount = mount(FileSystemType.EXT4);

    try (var user = Files.newOutputStream(mountPoint.resolve("f"))) {
      tools.unmount(mount.target(), retryAfter(user::close));
    }

    assertThat(MountTable.read().of(device)).isEmpty();
  }

  @Test
  void waitingUnmountLeavesTheFileSystemBelowAlone() throws IOException {
    var below = mount(FileSystemType.EXT4);
    sh("mount -t tmpfs none mnt");

    try (var _ = Files.newOutputStream(mountPoint.resolve("f"))) {
      tools.unmount(below.target(), retryAfter(() -> sh("umount --lazy mnt")));
    }

    assertThat(MountTable.read().at(below.target())).contains(below);
  }

  private static BooleanSupplier retryAfter(ThrowingCallable action) {
    return () -> {
      assertThatCode(action).doesNotThrowAnyException();
      return true;
    };
  }

  /// After an unmount, a frozen file system could not be thawed.
  @Test
  void freezeLastsUntilTheThawAndPreventsAnUnmount() throws IOException {
    var mount = mount(FileSystemType.EXT4);

    var frozen = freeze(HANG);
    FrozenFileSystem.thawIfAbandoned(mountPoint, mount.device(), lock);

    assertThat(isFrozen()).isTrue();
    assertThatThrownBy(() -> tools.unmount(mount.target())).hasMessageContaining("busy");
    assertThatThrownBy(() -> freeze(Duration.ofSeconds(1))).isInstanceOf(IOException.class);
    frozen.thaw();
    await().atMost(HANG).until(() -> freezingProcesses().isEmpty());
    assertThat(isFrozen()).isFalse();
  }

  @Test
  void freezeOfAHungCallerExpiresAndIsReported() throws IOException {
    mount(FileSystemType.EXT4);
    var frozen = freeze(Duration.ofSeconds(10));

    Files.writeString(mountPoint.resolve("f"), "blocks until the thaw");

    assertThatThrownBy(frozen::thaw).hasMessageContaining("thawed before");
  }

  /// As in longhorn-engine's pull request 1083.
  @Test
  void freezeOfAKilledProcessIsThawed() throws IOException {
    var mount = mount(FileSystemType.EXT4);
    var frozen = freeze(HANG);
    var thawer = "pkill -KILL -f 'tha[w] .* %s' || echo none".formatted(lock);
    await()
        .atMost(HANG)
        .until(() ->
            freezingProcesses().stream()
                .flatMap(ProcessHandle::children)
                .anyMatch(it -> it.info().commandLine().orElse("").endsWith("head -n 1")));
    assertThat(sh(thawer)).doesNotContain("none");
    freezingProcesses().forEach(ProcessHandle::destroyForcibly);
    assertThatThrownBy(frozen::thaw).isInstanceOf(IOException.class);
    assertThat(isFrozen()).isTrue();

    await()
        .atMost(HANG)
        .until(() -> {
          FrozenFileSystem.thawIfAbandoned(mountPoint, mount.device(), lock);
          return !isFrozen();
        });
  }

  /// That is how a command is canceled, and LVM and Ceph leave no mark for a later thaw.
  @Test
  void killingTheWholeProcessTreeThaws() throws IOException {
    mount(FileSystemType.EXT4);
    var program = List.of("sh", "-c", "echo ready; exec cat");
    var process =
        new ExternalToolRunner()
            .start(
                "dash",
                new ProcessBuilder(FileSystemFreeze.wrap(List.of(mountPoint.toString()), program)));
    assertThat(process.inputReader().lines().anyMatch("ready"::equals)).isTrue();
    assertThat(isFrozen()).isTrue();

    await()
        .atMost(HANG)
        .until(() -> process.descendants().count() == 3); // two subshells and the program
    Stream.concat(Stream.of(process.toHandle()), process.descendants())
        .toList()
        .forEach(ProcessHandle::destroyForcibly);

    await().atMost(HANG).until(() -> !isFrozen());
  }

  private List<ProcessHandle> freezingProcesses() {
    return ProcessHandle.allProcesses()
        .filter(it ->
            Stream.of(lock, mountPoint)
                .map(Path::toString)
                .anyMatch(it.info().commandLine().orElse("")::contains))
        .toList();
  }

  /// As in longhorn-engine's pull request 565.
  @Test
  void freezeOfAHookIsLeftInPlace() throws IOException {
    mount(FileSystemType.EXT4);
    sh("fsfreeze -f mnt");

    freeze(HANG).thaw();

    assertThat(isFrozen()).isTrue();
  }

  /// As in Longhorn's issue 3125, where it was the root file system.
  @Test
  void otherFileSystemAtTheMountPointIsNotFrozen() throws IOException {
    mount(FileSystemType.EXT4);

    assertThatThrownBy(() -> FrozenFileSystem.freeze(mountPoint, "43:0", lock, HANG))
        .hasMessageContaining("not a mount of its device");
    assertThat(isFrozen()).isFalse();
  }

  @Test
  void deviceOnAFrozenFileSystemIsSeenToStall() throws IOException {
    mount(FileSystemType.EXT4);
    var upper = Path.of(sh("truncate -s 1M mnt/f; losetup --find --show mnt/f; fsfreeze -f mnt"));
    var writer =
        new ProcessBuilder("dd", "if=/dev/zero", "of=" + upper, "count=1", "oflag=direct").start();
    try {
      SysfsBlockDevice.of(upper).awaitStall(Duration.ofSeconds(1));

      assertThat(sh("cat /sys/block/%s/inflight".formatted(upper.getFileName()))).endsWith(" 1");
    } finally {
      sh("fsfreeze -u mnt");
      writer.onExit().join();
      sh("losetup --detach " + upper);
    }
  }
}
