package io.lumeo.compatibility.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cli.ExitCode;
import io.lumeo.compatibility.FirstBatch;
import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.compatibility.containers.PluginProcess;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Mounted volumes of a pool, through crashes, stopped servers and mistakes. Needs root.
@FirstBatch
@Tag("filesystem")
@Tag("host")
@Tag("service")
class MountedVolumeFaultsIT {
  private static ExternalTool.Background helper;

  @TempDir private Path scratch;
  private LumeoUpProcess server;

  /// A command in this process cannot start the daemon on demand.
  @BeforeAll
  static void startDaemon(@TempDir Path directory) {
    helper = LumeoUpProcess.brief().start("helper", "--socket", directory.resolve("socket"));
  }

  /// Unlike a kill, this leaves a daemon for the mounts of other tests.
  @AfterAll
  static void stopDaemon() {
    ProcessHandle.of(helper.pid()).ifPresent(ProcessHandle::destroy);
    assertThat(helper.awaitEnd()).as(helper::output).isZero();
  }

  @BeforeEach
  void mount() {
    server = LumeoUpProcess.in(scratch.resolve("pool"));
    lumeo("volume create v 400M");
    lumeo("volume mount v ./mnt --fs ext4");
  }

  @AfterEach
  void unmount() {
    for (var directory : List.of("./mnt", "./old")) {
      if (!sh("findmnt %s || true".formatted(directory)).isEmpty()) {
        lumeo("volume umount %s --force --yes".formatted(directory));
      }
    }
    server.close();
    Awaitility.await()
        .atMost(TestTimeouts.HANG)
        .until(() -> PluginProcess.proxies(scratch).isEmpty());
  }

  private String lumeo(String line) {
    return expectExit(0, line);
  }

  /// Runs a command in this process, and returns all its output. `./` is the scratch directory.
  private String expectExit(int code, String line) {
    var result =
        server.run((Object[]) line.replace("./", scratch + "/").split(" ", -1)).expectExit(code);
    return result.stdout() + result.stderr();
  }

  /// Runs a script, in which `lumeo` starts a JVM. `refused CODE COMMAND…` expects that exit code,
  /// and prints the error.
  private String sh(String script) {
    var prologue =
        """
        export PATH='%s':$PATH:/usr/sbin LUMEO_DIR=$PWD/pool
        refused() { code=$1 status=0; shift; "$@" 2>&1 || status=$?; [ $status = $code ]; }
        set -x
        """;
    return ExternalTool.named("env")
        .run(
            "-C",
            scratch,
            "sh",
            "-ec",
            prologue.formatted(Path.of(Launcher.path()).getParent()) + script)
        .expectSuccess()
        .stdout();
  }

  @Test
  void everyFrontEndCapturesUnsyncedFiles() {
    sh("echo policy >mnt/f");
    lumeo("policy add v --daily --name p");
    expectCaptured(lumeo("policy run p"), "v@latest", "policy");

    sh("echo rest >mnt/f");
    expectCaptured(
        rest("POST", "snapshots", "{\"name\": \"r\", \"origin\": \"v\"}"), "v@r", "rest");
    assertThat(rest("PATCH", "volumes/v", "{\"name\": \"w\"}")).contains("is mounted at");

    sh("echo clone >mnt/f");
    expectCaptured(lumeo("volume clone v c"), "c", "clone");

    sh("echo backup >mnt/f; echo password >secret");
    var output = lumeo("backup create v ./repository --password-file ./secret");
    lumeo("backup restore ./repository v@latest ./pool --to restored --password-file ./secret");
    expectCaptured(output, "restored", "backup");
  }

  private void expectCaptured(String output, String volume, String content) {
    assertThat(output + lumeo("volume mount %s ./old".formatted(volume)))
        .doesNotContain("crash-consistent");
    assertThat(sh("cat old/f; umount old")).isEqualTo(content + "\n");
  }

  private String rest(String method, String path, String body) {
    return sh(
        """
        curl -s -H "Authorization: Bearer $(cat pool/token)" -X %s --json '%s' \
          "http://127.0.0.1:$(jq .restPort pool/server.json)/api/v1/systems/local/%s"
        """
            .formatted(method, body, path));
  }

  @ParameterizedTest
  @ValueSource(strings = {"ignore", "no-passdown"})
  void punchedRangeReadsAsZeroesInEveryDiscardMode(String mode) {
    sh(
        """
        lumeo pool set discard=%s
        device=$(lumeo volume attach vol0)
        trap 'lumeo volume detach vol0' EXIT
        yes | head -c 1M >expected
        dd if=expected of=$device bs=1M conv=fsync
        lumeo snapshot create vol0 shared
        for it in expected $device; do fallocate -p -o 4K -l 200K $it || fallocate -z -o 4K -l 200K $it; done
        dd if=$device bs=1M count=1 iflag=direct | cmp expected
        """
            .formatted(mode));
  }

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs"})
  void snapshotWithoutAFreezeSaysSoAndShowsAllSyncedFiles(String type) throws IOException {
    sh("umount mnt");
    lumeo("volume create w 400M");
    lumeo("volume mount w ./mnt --fs " + type);
    sh("for i in $(seq 20); do echo $i >mnt/file$i; sync mnt/file$i mnt; done");
    server.stop();

    assertThat(lumeo("snapshot create w s")).contains("only crash-consistent: no server");

    server = server.restart();
    assertThat(lumeo("snapshot list")).contains("crash-consistent");
    lumeo("snapshot mount w@s ./old");
    assertThat(sh("cat old/file*")).hasLineCount(20);
  }

  @Test
  void volumeIsProtectedWithoutAConnectionButItsCopyIsNot() throws IOException {
    lumeo("snapshot create v s");
    server.stop();
    var changes = List.of("snapshot rollback v@s -y", "volume delete v --now -y");

    changes.forEach(change -> assertThat(expectExit(7, change)).contains("'v' is mounted at"));
    sh("lumeo pool dump >dump; cp -a pool copy; lumeo snapshot rollback ./copy:v@s -y");
    expectExit(7, "pool restore ./dump -y");
    server = server.restart();
    changes.forEach(change -> expectExit(7, change));
  }

  @Test
  void copyOfAPoolIsMountedBesideItsOriginal() throws IOException {
    sh("echo original >mnt/f; sync -f mnt");
    server.stop();
    sh("cp -a pool copy");
    server = server.restart();
    try (var copy = LumeoUpProcess.in(scratch.resolve("copy"))) {
      copy.mount("v", scratch.resolve("old"));
      sh("grep -x original old/f; echo copy >old/f; grep -x original mnt/f");
      assertThat(lumeo("volume list")).contains(scratch + "/mnt").doesNotContain(scratch + "/old");
      lumeo("volume umount v");
      copy.run("volume", "trim", "v").expectSuccess();
      copy.run("snapshot", "create", "v", "s").expectSuccess();
      copy.umount("v");
      copy.mount("v@s", scratch.resolve("old"));
      sh("grep -x copy old/f");
      copy.umount("v@s");
    }
  }

  @Test
  void hungContainerIsDiagnosedAndFreedByForce() throws IOException {
    var script =
        "mkdir data; mount --bind mnt data; echo ready; while dd if=/dev/zero of=data/f count=1 conv=fsync status=none; do :; done; echo freed; exec sleep infinity";
    try (var container =
        ExternalTool.of(PrivateMountNamespace.keeping(scratch))
            .start("env", "-C", scratch, "sh", "-ec", script)) {
      container.await(() -> container.output().contains("ready"));
      server.kill();

      assertThat(expectExit(14, "doctor")).containsOnlyOnce("--force").contains("is waiting");
      assertThat(sh("cd /; unset LUMEO_DIR; lumeo doctor || true")).contains("is waiting");
      assertThat(lumeo("volume list")).contains("waiting");
      assertThat(lumeo("pool list")).contains("is waiting: no server");
      assertThat(expectExit(7, "volume umount v")).contains("--force");
      assertThat(server.run("volume", "umount", "v", "--force").stderr())
          .contains("confirmation required");
      assertThat(lumeo("volume umount v --force --yes")).contains("all its I/O fails");
      container.await(() -> container.output().contains("freed"));
    }
  }

  @Test
  void forceDoesNotWaitForAStoppedServer() {
    sh("echo unwritten >mnt/f");
    server.signal("STOP");
    try {
      long begunNanos = System.nanoTime();
      assertThat(lumeo("volume umount ./mnt --force --yes")).contains("disconnected");
      assertThat(Duration.ofNanos(System.nanoTime() - begunNanos))
          .isLessThan(Duration.ofSeconds(9));
    } finally {
      server.signal("CONT");
    }
    lumeo("volume mount v ./mnt");
  }

  @Test
  void mountWaitsWhileAnOlderCopyIsInThePlaceOfItsPool() throws IOException {
    sh("sync -f mnt; mkdir copy; cp -a pool/pool.* copy; echo new >mnt/f; sync -f mnt");
    server.stop();
    sh("cp -a copy/* pool");

    assertThat(sh("lumeo up pool --nbd unix --rest 0 2>&1 || true"))
        .contains("may lack the last writes of local@", "--force");

    lumeo("volume umount ./mnt --force --yes");
    server = server.restart();
    lumeo("volume mount v ./mnt");
    sh("test ! -e mnt/f");
  }

  /// New connections get no answer, while that of the device works.
  @Test
  void forceKeepsTheDataOfAWorkingVolumeWhoseServerIsSlowToAnswer() throws IOException {
    sh("echo kept >mnt/f; ln pool/nbd.sock pool/away");
    try (var silent = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        var _ = Files.newInputStream(scratch.resolve("mnt/f"))) {
      silent.bind(UnixDomainSocketAddress.of(scratch.resolve("pool/silent")));
      sh("mv pool/silent pool/nbd.sock");
      assertThat(expectExit(7, "volume umount v --force --yes")).doesNotContain("disconnected");
    } finally {
      sh("mv pool/away pool/nbd.sock");
    }
    lumeo("volume umount v");
    lumeo("volume mount v ./mnt");
    sh("grep -x kept mnt/f");
  }

  @Test
  void mountAtBootNeedsOnlyTheNbdSocket() {
    sh("echo kept >mnt/f");
    lumeo("snapshot create v s");
    lumeo("volume umount v");
    sh("umask 077; head -c 32 /dev/urandom | base64 -w0 >key");
    lumeo("volume create secret 64M --encrypt --key-file ./key");
    lumeo("volume mount secret ./old --fs ext4");
    lumeo("volume umount secret");

    for (var damage : List.of("echo bad >pool/token", "rm pool/server.json")) {
      sh(damage);
      for (var name : List.of("v", "v@s")) {
        assertThat(lumeo("volume mount %s ./mnt --wait 1s".formatted(name)))
            .contains("only the NBD socket");
        sh("grep -x kept mnt/f");
        lumeo("volume umount " + name);
      }
    }
    assertThat(expectExit(2, "volume mount secret ./old --wait 1s")).contains("is encrypted");
    sh("mount.lumeo $PWD/pool:secret old -o wait=1,key-file=$PWD/key; test -d old/lost+found");
  }

  /// The rollback cannot see the attachment, as on another host.
  @Test
  void clientThatReconnectsAfterARollbackGetsErrors() throws IOException {
    sh("echo old >mnt/f; lumeo snapshot create v s; echo new >mnt/f; mkdir mnt/d; sync -f mnt");
    server.stop();
    sh(
        PrivateMountNamespace.shellPrefix()
            + " sh -ec 'mount -t tmpfs none /run/lumeo-attachments; lumeo snapshot rollback v@s -y && exit 1; lumeo volume detach v --force --yes; lumeo snapshot rollback v@s -y'");
    server = server.restart();

    assertThat(
            sh(
                """
                refused 1 dd if="$(findmnt -no SOURCE mnt)" of=/dev/null bs=4k count=1 iflag=direct
                refused 1 dd if=/dev/zero of=mnt/d/more count=1 conv=fsync
                """))
        .contains("Input/output error");
    sh(
        """
        umount mnt
        e2fsck -fn "$(lumeo volume attach v)"
        lumeo volume detach v
        lumeo volume mount v mnt
        grep -x old mnt/f
        """);
  }

  @Test
  void secondWriterIsRefusedEvenBeforeTheMountHasReconnected() throws IOException {
    server.stop();
    server = server.restart();

    try (var client =
        NbdClient.connect(UnixDomainSocketAddress.of(scratch.resolve("pool/nbd.sock")), "v")) {
      var block = MemorySegment.ofArray(new byte[4096]);
      assertThatThrownBy(() -> client.write(0, block))
          .hasMessageContaining("'v' is attached by local@");
      client.read(0, block);
    }
    sh("echo kept >mnt/f; sync mnt/f");
  }

  @Test
  void idleGuestIsProtectedUntilItLeavesOrIsForgotten() throws IOException {
    var socket = UnixDomainSocketAddress.of(scratch.resolve("pool/nbd.sock"));
    try (var _ = NbdClient.connect(socket, "reconnect/vol0")) {
      assertThat(lumeo("snapshot create vol0 s")).contains("only crash-consistent");
    }
    lumeo("snapshot rollback vol0@s -y --no-safety");
    try (var _ = NbdClient.connect(socket, "reconnect/vol0")) {
      server.stop();
    }
    server = server.restart();

    assertThat(expectExit(7, "snapshot rollback vol0@s -y")).contains("(guest)");
    lumeo("volume detach vol0 --force --yes");
    lumeo("snapshot rollback vol0@s -y");
  }

  @Test
  void ext4WithErrorsIsRepairedOrRefused() {
    sh("mkdir mnt/d; echo kept >mnt/d/f; umount mnt");
    damage("ssv state 2");
    lumeo("volume mount v ./mnt");
    sh("dumpe2fs -h $(findmnt -no SOURCE mnt) | grep 'state: *clean$'; umount mnt");
    damage("unlink d\nssv state 2");

    assertThat(expectExit(ExitCode.DAMAGED.code(), "volume mount v ./mnt"))
        .contains("manual repair", "Unconnected directory", "lumeo volume attach v");
  }

  private void damage(String debugfsCommands) {
    var device = server.run("volume", "attach", "v").expectSuccess().stdout().strip();
    sh("echo '%s' | debugfs -w -f - %s".formatted(debugfsCommands, device));
    lumeo("volume detach v");
  }

  @Test
  void fileSystemGrowsAtItsNextMountAndIsNeverCutOff() throws IOException {
    sh("umount mnt");
    lumeo("volume resize v 800M");
    lumeo("volume mount v ./mnt");

    assertThat(Files.getFileStore(scratch.resolve("mnt")).getTotalSpace())
        .isGreaterThan(700L << 20);
    sh("umount mnt");
    assertThat(expectExit(4, "volume resize v 400M -y")).contains("its file system has 800 MiB");
  }

  @Test
  void proxyThatHangsAtItsStartIsReplaced() {
    sh(
        """
        echo kept >mnt/f; lumeo snapshot create v s; mkdir bin
        cat >bin/qemu-storage-daemon <<END
        #!/bin/sh -e
        $(command -v qemu-storage-daemon) "\\$@"
        if mkdir $PWD/hung; then pkill -STOP --pidfile "\\$3"; fi
        END
        chmod +x bin/*
        PATH=$PWD/bin:$PATH lumeo snapshot mount v@s old 2>log
        cat log >&2; grep 'restarting the qemu-storage-daemon' log
        test -d hung; grep -x kept old/f
        """);
  }

  /// As in Longhorn's issue 2434.
  @Test
  void mountThatOnlyAContainerHasIsFrozenAndProtected() {
    var script =
        "mkdir data; mount --move mnt data; echo inside >data/f; echo ready; exec sleep infinity";
    try (var container =
        ExternalTool.of(PrivateMountNamespace.keeping(scratch))
            .start("env", "-C", scratch, "sh", "-ec", script)) {
      container.await(() -> container.output().contains("ready"));

      assertThat(expectExit(7, "volume umount v")).contains("in the container of process");
      sh("umount mnt");
      assertThat(lumeo("snapshot create v s")).doesNotContain("crash-consistent");
      lumeo("snapshot mount v@s ./old");
      sh("grep -x inside old/f");
    }
  }

  @Test
  void mountHelperWaitsForItsServer() throws IOException {
    sh("echo kept >mnt/f; umount mnt");
    server.stop();
    sh("refused 32 mount.lumeo $PWD/pool:v mnt -o wait=1");

    var mounting =
        CompletableFuture.runAsync(
            () -> sh("mount.lumeo $PWD/pool:v mnt"), Thread::startVirtualThread);
    server = server.restart();
    mounting.join();

    sh(
        "mount.lumeo $PWD/pool:v mnt; mount.lumeo $PWD/pool:v mnt -o remount,ro; findmnt -O ro,+nosuid mnt");
    assertThat(scratch.resolve("mnt/f")).hasContent("kept");
  }

  @Test
  void failedWritesLeaveNothingFrozenAndADeadMountIsReplaced() {
    sh("umount mnt");
    lumeo("volume create x 400M");
    lumeo("volume mount x ./mnt --fs xfs");
    sh("echo kept >mnt/f");
    lumeo("snapshot create x first");
    lumeo("volume set x quota=1M");
    sh("head -c 20M /dev/urandom >mnt/large");

    assertThat(lumeo("snapshot create x second"))
        .containsAnyOf("had to be repeated", "only crash-consistent");
    sh("refused 1 fsfreeze -u mnt; xfs_io -x -c shutdown mnt || refused 1 stat mnt");
    lumeo("volume set x quota=0");
    assertThat(lumeo("volume mount x ./mnt")).contains("mounting it again");
    sh("grep -x kept mnt/f");
  }
}
