package io.lumeo.compatibility.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cli.ExitCode;
import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.compatibility.containers.PluginProcess;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Mounted volumes of a pool, through crashes, stopped servers and mistakes. Needs root.
@Tag("filesystem")
@Tag("service")
class MountedVolumeFaultsIT {
  @TempDir private Path scratch;
  private LumeoUpProcess server;

  @BeforeEach
  void mount() {
    server = LumeoUpProcess.in(scratch.resolve("pool"));
    sh("lumeo volume create v 400M; lumeo volume mount v mnt --fs ext4");
  }

  @AfterEach
  void unmount() {
    sh("for it in mnt old; do ! findmnt $it || lumeo volume umount ./$it --force; done");
    server.close();
    Awaitility.await()
        .atMost(TestTimeouts.HANG)
        .until(() -> PluginProcess.proxies(scratch).isEmpty());
  }

  /// `refused CODE COMMAND…` expects that exit code, and prints the error.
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
    var output =
        sh(
            """
            captured() { lumeo volume mount "$1" old; grep -x "$2" old/f; umount old; }
            echo policy >mnt/f
            lumeo policy add v --daily --name p
            lumeo policy run p
            captured v@latest policy
            rest() {
              curl -s -H "Authorization: Bearer $(cat pool/token)" -X "$1" --json "$3" \
                "http://127.0.0.1:$(jq .restPort pool/server.json)/api/v1/systems/local/$2"
            }
            echo rest >mnt/f
            rest POST snapshots '{"name": "r", "origin": "v"}'
            captured v@r rest
            rest PATCH volumes/v '{"name": "w"}' | grep 'is mounted at'
            echo clone >mnt/f
            lumeo volume clone v c
            captured c clone
            echo backup >mnt/f
            echo password >secret
            lumeo backup create v ./repository --password-file secret 2>&1
            lumeo backup restore ./repository v@latest ./pool --to restored --password-file secret
            captured restored backup
            """);

    assertThat(output).doesNotContain("crash-consistent");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ignore", "no-passdown"})
  void punchedRangeReadsAsZeroesInEveryDiscardMode(String mode) {
    sh(
        """
        lumeo pool set --discard %s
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
  @Nightly
  void snapshotWithoutAFreezeSaysSoAndShowsAllSyncedFiles(String type) throws IOException {
    sh("umount mnt; lumeo volume create w 400M; lumeo volume mount w mnt --fs " + type);
    sh("for i in $(seq 20); do echo $i >mnt/file$i; sync mnt/file$i mnt; done");
    server.stop();

    assertThat(sh("lumeo snapshot create w s")).contains("only crash-consistent: no server");

    server = server.restart();
    assertThat(sh("lumeo snapshot list")).contains("crash-consistent");
    assertThat(sh("lumeo snapshot mount w@s old >&2; cat old/file*")).hasLineCount(20);
  }

  @Test
  @Nightly
  void volumeIsProtectedWithoutAConnectionButItsCopyIsNot() throws IOException {
    sh("lumeo snapshot create v s");
    server.stop();
    var changes =
        "refused 7 lumeo snapshot rollback v@s -y; refused 7 lumeo volume delete v --now -y";

    assertThat(sh(changes)).contains("'v' is mounted at");
    sh("lumeo pool dump >dump; refused 7 lumeo pool restore dump -y");
    sh("cp -a pool copy; lumeo snapshot rollback ./copy:v@s -y");
    server = server.restart();
    sh(changes);
  }

  /// The rollback cannot see the attachment, as on another host.
  @Test
  void clientThatReconnectsAfterARollbackGetsErrors() throws IOException {
    sh("echo old >mnt/f; lumeo snapshot create v s; echo new >mnt/f; mkdir mnt/d; sync -f mnt");
    server.stop();
    sh(
        PrivateMountNamespace.shellPrefix()
            + " sh -ec 'mount -t tmpfs none /run/lumeo-attachments; lumeo snapshot rollback v@s -y'");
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
          .hasMessageContaining("'v' is mounted at " + scratch.toRealPath().resolve("mnt"));
      client.read(0, block);
    }
    sh("echo kept >mnt/f; sync mnt/f");
  }

  @Test
  @Nightly
  void idleGuestIsProtectedUntilItLeavesOrIsForgotten() throws IOException {
    var socket = UnixDomainSocketAddress.of(scratch.resolve("pool/nbd.sock"));
    try (var _ = NbdClient.connect(socket, "reconnect/vol0")) {
      assertThat(sh("lumeo snapshot create vol0 s")).contains("only crash-consistent");
    }
    sh("lumeo snapshot rollback vol0@s -y --no-safety");
    try (var _ = NbdClient.connect(socket, "reconnect/vol0")) {
      server.stop();
    }
    server = server.restart();

    assertThat(sh("refused 7 lumeo snapshot rollback vol0@s -y")).contains("has not reconnected");
    sh("lumeo volume detach vol0 --force; lumeo snapshot rollback vol0@s -y");
  }

  @Test
  @Nightly
  void ext4WithErrorsIsRepairedOrRefused() {
    var output =
        sh(
            """
            damage() { debugfs -w -f - "$(lumeo volume attach v)"; lumeo volume detach v; }
            mkdir mnt/d; echo kept >mnt/d/f; umount mnt
            echo 'ssv state 2' | damage
            lumeo volume mount v mnt
            dumpe2fs -h "$(findmnt -no SOURCE mnt)" | grep 'state: *clean$'
            umount mnt
            printf 'unlink d\\nssv state 2\\n' | damage
            refused %d lumeo volume mount v mnt
            """
                .formatted(ExitCode.DAMAGED.code()));

    assertThat(output).contains("manual repair", "Unconnected directory", "lumeo volume attach v");
  }

  @Test
  @Nightly
  void fileSystemGrowsAtItsNextMountAndIsNeverCutOff() throws IOException {
    sh("umount mnt; lumeo volume resize v 800M; lumeo volume mount v mnt");

    assertThat(Files.getFileStore(scratch.resolve("mnt")).getTotalSpace())
        .isGreaterThan(700L << 20);
    assertThat(sh("umount mnt; refused 4 lumeo volume resize v 400M -y"))
        .contains("its file system has 800 MiB");
  }

  @Test
  @Nightly
  void proxyThatHangsAtItsStartIsReplaced() {
    sh(
        """
        echo kept >mnt/f; lumeo volume umount v; mkdir bin
        cat >bin/qemu-storage-daemon <<END
        #!/bin/sh -e
        $(command -v qemu-storage-daemon) "\\$@"
        if mkdir $PWD/hung; then pkill -STOP --pidfile "\\$3"; fi
        END
        chmod +x bin/*
        PATH=$PWD/bin:$PATH lumeo volume mount v mnt
        test -d hung; grep -x kept mnt/f
        """);
  }

  /// As in Longhorn's issue 2434.
  @Test
  @Nightly
  void mountThatOnlyAContainerHasIsFrozenAndProtected() {
    var script =
        "mkdir data; mount --move mnt data; echo inside >data/f; echo ready; exec sleep infinity";
    try (var container =
        ExternalTool.of(PrivateMountNamespace.keeping(scratch))
            .start("env", "-C", scratch, "sh", "-ec", script)) {
      container.await(() -> container.output().contains("ready"));

      assertThat(sh("refused 7 lumeo volume umount v")).contains("in the container of process");
      assertThat(sh("umount mnt; lumeo snapshot create v s")).doesNotContain("crash-consistent");
      sh("lumeo snapshot mount v@s old; grep -x inside old/f");
    }
  }

  @Test
  @Nightly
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
  @Nightly
  void failedWritesLeaveNothingFrozenAndADeadMountIsReplaced() {
    var output =
        sh(
            """
            umount mnt
            lumeo volume create x 400M
            lumeo volume mount x mnt --fs xfs
            echo kept >mnt/f
            lumeo snapshot create x first
            lumeo volume set x --quota 1M
            head -c 20M /dev/urandom >mnt/large
            lumeo snapshot create x second
            refused 1 fsfreeze -u mnt
            xfs_io -x -c shutdown mnt || refused 1 stat mnt
            lumeo volume set x --quota 0
            lumeo volume mount x mnt 2>&1
            grep -x kept mnt/f
            """);

    assertThat(output).contains("only crash-consistent", "mounting it again");
  }
}
