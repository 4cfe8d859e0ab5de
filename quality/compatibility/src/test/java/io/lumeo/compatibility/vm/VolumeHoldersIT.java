package io.lumeo.compatibility.vm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.compatibility.FirstBatch;
import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.testing.ExternalTool;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The holders of a pool's volume, with QEMU's NBD client as the guest. `HolderModelTest` has the
/// random sequences.
@FirstBatch
@Tag("host")
@Tag("service")
@Tag("nbd")
@Tag("thin")
class VolumeHoldersIT {
  @TempDir Path directory;
  private LumeoUpProcess server;

  @BeforeEach
  void start() {
    server = LumeoUpProcess.in(directory.resolve("pool"));
    lumeo("snapshot create vol0 s").expectSuccess();
  }

  @AfterEach
  void stop() {
    server.close();
  }

  /// Compare oVirt's paused guests that resume after their replacement has started
  /// (ovirt-site#1530), and CloudStack#2472.
  @Test
  void onlyTheHolderWritesAcrossRestartsAndAFailover() throws IOException {
    try (var first = new Guest("reconnect/vol0")) {
      assertThat(first.write(1)).isTrue();
      try (var second = new Guest("reconnect/vol0")) {
        var mistaken =
            CompletableFuture.supplyAsync(() -> second.write(2), Thread::startVirtualThread);
        await().until(() -> first.write(1) && mistaken.isDone());
        assertThat(mistaken.join()).isFalse();
        restart();

        assertThat(second.write(2)).isFalse();
        for (var change :
            List.of("snapshot rollback vol0@s -y", "volume rename vol0 w", "volume attach vol0")) {
          assertThat(lumeo(change).expectExit(7).stderr())
              .contains("/%d (guest)".formatted(first.process.pid()));
        }
      }

      lumeo("volume detach vol0 --force --yes").expectSuccess();
      try (var successor = new Guest("reconnect/vol0")) {
        assertThat(successor.write(3)).isTrue();
      }
      restart();
      assertThat(first.write(4)).isFalse();
      assertThat(lumeo("volume show vol0").stdout()).contains("(guest, blocked)");
      assertThat(lumeo("volume rename vol0 w").expectExit(7).stderr()).contains("--unblock");
    }

    ExternalTool.named("qemu-io")
        .run("-f", "raw", "-c", "read -P 3 0 4k", uri("vol0"))
        .expectSuccess();
    assertThat(lumeo("volume detach vol0 --force --yes").exit()).isEqualTo(3);
    assertThat(lumeo("audit list").stdout()).contains("volume.holders", "volume.detach");
  }

  /// Compare CloudStack#2722 and KubeVirt#6906, where a stale lock keeps a guest from starting.
  @Test
  void aKilledGuestRestartsAtOnceEvenIfTheServerWasDown() throws IOException {
    try (var _ = new Guest("reconnect/vol0")) {
      server.kill();
    }
    lumeo("snapshot rollback vol0@s -y").expectSuccess();
    server = server.restart();

    for (int round = 0; round < 2; round++) {
      try (var guest = new Guest("reconnect/vol0")) {
        assertThat(guest.write(round)).isTrue();
      }
    }
  }

  @Test
  void holderInTheTagsOfRelease020KeepsItsVolumeUntilItIsDetached() throws IOException {
    server.stop();
    try (var pool = ThinVolumeManager.open(PoolFiles.in(directory.resolve("pool")), null)) {
      pool.relabel(pool.get("vol0").id(), "vol0", Set.of("lumeo.attached-by=1:m:rw:local@one"));
    }
    server = server.restart();

    assertThat(lumeo("snapshot create vol0 unasked").stdout()).contains("cannot freeze the client");
    assertThat(lumeo("snapshot rollback vol0@s -y").expectExit(7).stderr()).contains("local@one");
    lumeo("volume detach vol0 --force --yes").expectSuccess();
    lumeo("snapshot rollback vol0@s -y").expectSuccess();
  }

  /// A copy of the pool stands for the victim, because an attacker's server can report any UUID.
  @Test
  void aRedirectedSocketGivesAMountNoAccessToAnotherPool() throws IOException {
    var victim = directory.resolve("victim");
    var device = lumeo("volume attach vol0").expectSuccess().stdout().strip();
    try {
      server.stop();
      ExternalTool.named("cp").run("-a", directory.resolve("pool"), victim).expectSuccess();
      try (var _ = LumeoUpProcess.in(victim)) {
        Files.createSymbolicLink(socket().getPath(), victim.resolve("nbd.sock"));

        ExternalTool.named("dd")
            .run("if=" + device, "of=/dev/null", "bs=4k", "skip=999", "count=1", "iflag=direct")
            .expectExit(1);
        var request = new NbdControlRequest(NbdControlRequest.Operation.IDENTIFY, "vol0", null);
        assertThatThrownBy(() -> NbdClient.control(socket(), request, null, "nobody"))
            .hasMessageContaining("is served by user root");
      }
    } finally {
      lumeo("volume detach --force --yes " + device).expectSuccess();
    }
  }

  /// nbdkit serves its disk under any export name.
  @Test
  void aRedirectedSocketGivesAMountNoAccessToAnotherProgram() throws IOException {
    var device = lumeo("volume attach vol0").expectSuccess().stdout().strip();
    try {
      server.stop();
      try (var reader =
          ExternalTool.named("dd")
              .start(
                  "if=" + device, "of=/dev/null", "bs=4k", "skip=999", "count=1", "iflag=direct")) {
        try (var victim =
            ExternalTool.named("nbdkit").start("-fv", "-U", socket().getPath(), "memory", "1T")) {
          // The mount gives each connection up during its handshake, and tries another.
          victim.await(
              () -> victim.output().contains("memory[5]") || victim.output().contains("pread"));
          assertThat(victim.output()).doesNotContain("pread");
        }
        server = server.restart();
        assertThat(reader.awaitEnd()).as(reader::output).isZero();
      }
    } finally {
      lumeo("volume detach --force --yes " + device).expectSuccess();
    }
  }

  @Test
  void guestWithThePlainNameFindsItsUnflushedWritesAfterAKill() throws IOException {
    try (var guest = new Guest("vol0")) {
      for (int value = 1; value <= 3; value++) {
        assertThat(guest.run("write -P %d %dM 4k".formatted(value, value))).contains("wrote");
        restart();
        assertThat(guest.run("read -P %d %dM 4k".formatted(value, value))).contains("read 4096");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"vol0", "reconnect/vol0"})
  void guestWaitsForItsVolumeWhileAnotherPoolIsServedOnItsSocket(String export) throws Exception {
    var pool = directory.resolve("pool");
    try (var other = LumeoUpProcess.in(directory.resolve("other"));
        var guest = new Guest(export)) {
      other.kill();
      assertThat(guest.write(1)).isTrue();
      server.kill();
      swap(pool, directory.resolve("other"));
      server = server.restart();

      var read =
          CompletableFuture.supplyAsync(
              () -> guest.run("read -P 1 0 4k"), Thread::startVirtualThread);
      server.awaitLogged("is not the volume that process");
      assertThat(read).isNotDone();

      server.kill();
      swap(pool, directory.resolve("other"));
      server = server.restart();
      assertThat(read.get()).contains("read 4096");
    }
  }

  @ParameterizedTest
  @CsvSource({"vol0, false", "vol0, true", "reconnect/vol0, true"})
  void guestWaitsWhileAnOlderCopyIsInThePlaceOfItsPool(String export, boolean isKilled)
      throws Exception {
    var pool = directory.resolve("pool");
    var copy = directory.resolve("copy");
    try (var guest = new Guest(export)) {
      assertThat(guest.run("write -f -P 1 0 4k")).contains("wrote");
      ExternalTool.named("cp").run("-a", pool, copy).expectSuccess();
      assertThat(guest.write(2)).isTrue();
      if (isKilled) {
        server.kill();
      } else {
        server.stop();
      }
      swap(pool, copy);

      var read =
          CompletableFuture.supplyAsync(
              () -> guest.run("read -P 2 0 4k"), Thread::startVirtualThread);
      var refused = LumeoUpProcess.brief().run("up", pool, "--nbd", "unix", "--rest", "0");
      assertThat(refused.stderr())
          .contains("may lack the last writes of", String.valueOf(guest.process.pid()));
      assertThat(read).isNotDone();

      swap(pool, copy);
      server = server.restart();
      assertThat(read.get()).contains("read 4096");
    }

    server.kill();
    swap(pool, copy);
    server = server.restart();
  }

  @Test
  void printedAddressFollowsItsVolumeUntilItMigrates() throws IOException {
    var export =
        lumeo("volume export vol0")
            .expectSuccess()
            .stdout()
            .replaceFirst("(?s).*<source protocol='nbd' name='([^']+)'.*", "$1");
    Function<String, ExternalTool.Result> guest =
        command -> ExternalTool.named("qemu-io").run("-f", "raw", "-c", command, uri(export));
    guest.apply("write -P 1 0 4k").expectSuccess();

    lumeo("volume rename vol0 w").expectSuccess();
    lumeo("volume create vol0 1G").expectSuccess();
    guest.apply("read -P 1 0 4k").expectSuccess();

    lumeo("snapshot rollback w@s -y").expectSuccess();
    guest.apply("read -P 0 0 4k").expectSuccess();

    lumeo("volume delete w").expectSuccess();
    guest.apply("read 0 4k").expectExit(1);
    lumeo("trash restore w").expectSuccess();
    guest.apply("read -P 0 0 4k").expectSuccess();

    lumeo("migration start w " + directory.resolve("new")).expectSuccess();
    lumeo("migration finish w").expectSuccess();
    assertThat(guest.apply("read 0 4k").expectExit(1).stderr()).contains("has been migrated");
  }

  @Test
  void virtualMachineWithThePlainNameHoldsItsVolumeWhileTheServerIsDown() {
    try (var machine =
        ExternalTool.named("qemu-system-x86_64")
            .start(
                "-machine",
                "none",
                "-display",
                "none",
                "-drive",
                "if=none,format=raw,file=" + uri("vol0"))) {
      machine.await(() -> lumeo("volume show vol0").stdout().contains("(guest)"));
      server.kill();

      assertThat(lumeo("snapshot rollback vol0@s -y").expectExit(7).stderr())
          .contains("/%d (guest)".formatted(machine.pid()));
    }
  }

  private void swap(Path one, Path other) throws IOException {
    var aside = Files.move(one, directory.resolve("aside"));
    Files.move(other, one);
    Files.move(aside, other);
  }

  private void restart() throws IOException {
    server.kill();
    server = server.restart();
  }

  private ExternalTool.Result lumeo(String line) {
    return server.run((Object[]) line.split(" ", -1));
  }

  private UnixDomainSocketAddress socket() {
    return UnixDomainSocketAddress.of(directory.resolve("pool/nbd.sock"));
  }

  private String uri(String export) {
    return "nbd+unix:///%s?socket=%s".formatted(export, socket().getPath());
  }

  /// An interactive `qemu-io`. Closing kills it.
  private final class Guest implements AutoCloseable {
    final Process process;

    Guest(String export) throws IOException {
      process =
          new ProcessBuilder(
                  "qemu-io",
                  "--cache=writeback",
                  "--image-opts",
                  "driver=nbd,reconnect-delay=600,path=%s,export=%s"
                      .formatted(socket().getPath(), export))
              .redirectErrorStream(true)
              .start();
      run("length");
    }

    boolean write(int value) {
      return run("write -P %d 0 4k".formatted(value)).contains("wrote");
    }

    private String run(String command) {
      try {
        process.outputWriter().append(command).append('\n').flush();
        return process
            .inputReader()
            .lines()
            .filter(line -> line.contains("qemu-io>"))
            .findFirst()
            .orElseThrow();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void close() {
      process.destroyForcibly().onExit().join();
    }
  }
}
