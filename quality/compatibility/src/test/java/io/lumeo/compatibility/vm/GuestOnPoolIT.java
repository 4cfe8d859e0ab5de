package io.lumeo.compatibility.vm;

import static io.lumeo.compatibility.vm.LibvirtDaemon.QEMU_GROUP;
import static io.lumeo.compatibility.vm.LibvirtDaemon.QEMU_USER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.compatibility.EncryptedVolumeScenario;
import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.server.InProcessCli;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// A guest under libvirt, on the volumes of a served pool, with the XML that `lumeo volume export`
/// prints. `vda` has the workload, and `vdb` and `vdc` have file systems.
@Tag("service")
@Tag("nbd")
@Tag("thin")
@Tag("agent")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class GuestOnPoolIT {
  /// The guest agent runs it before freezing and after thawing. `/run/delay` slows the freeze.
  private static final String HOOK =
      """
      cat >/run/fsfreeze-hook <<'END'
      #!/bin/sh
      [ $1 = thaw ] || { sleep $(cat /run/delay); echo $1 >>/mnt/vdb/log; }
      echo $1 >/run/last
      END
      chmod +x /run/fsfreeze-hook
      echo 0 >/run/delay
      """;

  private Path directory;
  private LumeoUpProcess lumeo;
  private LibvirtDaemon libvirt;
  private VirtualMachine guest;

  @BeforeAll
  void boot(@TempDir Path scratch) throws IOException {
    directory = scratch;
    LibvirtDaemon.allowTraversal(directory);
    lumeo = LumeoUpProcess.in(directory.resolve("pool"));
    libvirt = LibvirtDaemon.start(directory.resolve("libvirt"));
    lumeo.run("volume", "create", "load", "2G").expectSuccess();
    lumeo.run("volume", "grant", "load", "--user", QEMU_USER).expectSuccess();
    var files = Files.createDirectory(directory.resolve("files"));
    Files.writeString(files.resolve("greeting"), "hello");
    var raw = directory.resolve("fs.raw");
    var qcow2 = directory.resolve("fs.qcow2");
    ExternalTool.named("mkfs.ext4").run("-q", "-d", files, raw, "64M").expectSuccess();
    qemuImg("convert", "-f", "raw", "-O", "qcow2", "-c", raw, qcow2);
    lumeo.run("volume", "import", "web-root", qcow2).expectSuccess();
    lumeo.run("volume", "import", "web-data", raw).expectSuccess();
    lumeo.run("volume", "grant", "web-root", "--user", QEMU_USER).expectSuccess();
    lumeo.run("volume", "grant", "web-data", "--group", QEMU_GROUP).expectSuccess();
    guest = libvirt.boot("web", disk("load"), disk("web-root"), disk("web-data"));
    guest.shell("for d in vdb vdc; do mkdir /mnt/$d; mount -t ext4 /dev/$d /mnt/$d; done; " + HOOK);
  }

  @AfterAll
  void stop() {
    try (var _ = lumeo) {
      if (libvirt != null) {
        libvirt.close();
      }
    }
  }

  @Test
  void qemuOpensOnlyTheGrantedVolumes() throws IOException {
    assertThat(libvirt.create("other", disk("vol0")).expectExit(1).stderr())
        .contains("user nobody has no access to");
    assertThat(asUser(QEMU_USER, "load").stdout()).isEqualTo("%d%n", size("vda"));
    asUser("daemon", "load").expectExit(1);
    asUser("daemon", "web-data").expectExit(1);

    lumeo.run("snapshot", "create", "load", "private").expectSuccess();
    lumeo.run("volume", "clone", "load@private", "clone").expectSuccess();
    for (var export : List.of("", "load@private", "private", "clone")) {
      asUser(QEMU_USER, export).expectExit(1);
    }
    lumeo.run("volume", "grant", "clone", "--user", "daemon").expectSuccess();
    asUser("daemon", "clone").expectSuccess();
    lumeo.run("volume", "revoke", "clone", "--user", "daemon").expectSuccess();
    asUser("daemon", "clone").expectExit(1);
  }

  @Test
  void guestLosesNothingWhenTheServerIsStoppedOrKilled() {
    guest.startWorkload("vda");
    lumeo.stop();
    restartServer();
    for (int round = 0; round < 2; round++) {
      lumeo.kill();
      restartServer();
    }
    guest.verifyWorkload("vda");
    assertThat(guest.state()).isEqualTo("running (booted)");
  }

  @Test
  @Nightly
  void guestWithThePlainExportNameLosesNothingEither() throws IOException {
    lumeo.run("volume", "create", "plain", "2G").expectSuccess();
    lumeo.run("volume", "grant", "plain", "--user", QEMU_USER).expectSuccess();
    try (var plain = libvirt.boot("plain", disk("plain").replace("reconnect/", ""))) {
      plain.startWorkload("vda");
      for (int round = 0; round < 3; round++) {
        plain.awaitWrites("vda", 100);
        lumeo.kill();
        lumeo.close();
        lumeo = LumeoUpProcess.in(directory.resolve("pool"));
      }
      plain.verifyWorkload("vda");
    }
  }

  @Test
  void diskGrowsUnderLoadAndWhenIdle() {
    guest.startWorkload("vda");
    grow(libvirt, "web", "load", "+1G").expectSuccess();
    await().until(() -> size("vda") == 3L << 30);
    guest.shell("echo end | dd of=/dev/vda bs=4k seek=786431 conv=sync,fsync");
    guest.awaitWrites("vda", 50);
    guest.verifyWorkload("vda");

    grow(libvirt, "web", "load", "4G").expectSuccess();
    await().until(() -> size("vda") == 4L << 30);
    assertThat(grow(libvirt, "web", "load", "1G").exit()).isNotZero();
    assertThat(grow(libvirt, "web", "vol0", "+1G").stderr()).contains("0 writable raw disks");
    assertThat(guest.state()).isEqualTo("running (booted)");
  }

  /// It ignores `reconnect`, so the error policy pauses the guest.
  @Test
  @Nightly
  void oldLibvirtPausesTheGuestAndGrowsItsDisk() throws IOException {
    lumeo.run("volume", "create", "old", "2G").expectSuccess();
    lumeo.run("volume", "grant", "old", "--user", QEMU_USER).expectSuccess();
    try (var old = LibvirtDaemon.start(directory.resolve("old"), LibvirtDaemon.Release.INSTALLED);
        var paused = old.boot("old", disk("old"))) {
      paused.startWorkload("vda");
      grow(old, "old", "old", "3G").expectSuccess();
      await().until(() -> paused.shell("blockdev --getsize64 /dev/vda").equals("" + (3L << 30)));
      lumeo.kill();
      await().until(() -> paused.state().equals("paused (I/O error)"));
      lumeo.close();
      lumeo = LumeoUpProcess.in(directory.resolve("pool"));
      await()
          .until(() -> {
            old.virsh("resume", "old");
            return old.virsh("domfsinfo", "old").exit() == 0
                && paused.state().startsWith("running");
          });
      paused.awaitWrites("vda", 50);
      paused.verifyWorkload("vda");
    }
  }

  /// The guest never syncs the counters, so only a freeze brings them to the disks.
  @Test
  void policyFreezesTheGuestAndSnapshotsItsDisksAtOneInstant() throws IOException {
    guest.shell(
        """
        (n=0; while :; do n=$((n+1)); echo $n >>/mnt/vdb/count; echo $n >>/mnt/vdc/count; usleep 5000; done) >/dev/null 2>&1 &
        echo $! >/run/counter
        """);
    await().until(() -> !guest.shell("cat /mnt/vdc/count 2>/dev/null || true").isEmpty());
    runPolicy("consistent", "60s").expectSuccess();
    assertThawed();
    guest.shell("kill $(cat /run/counter)");

    long first = readFromSnapshot("web-root", "count").lines().count();
    long second = readFromSnapshot("web-data", "count").lines().count();
    assertThat(second).isPositive().isBetween(first - 1, first);
    assertThat(readFromSnapshot("web-root", "log")).contains("freeze");
    assertThat(readFromSnapshot("web-data", "greeting")).isEqualTo("hello");
  }

  @Test
  void guestIsThawedAfterAFreezeThatTimesOut() throws IOException {
    guest.shell("echo 3 >/run/delay; : >/run/last");
    var result = runPolicy("late", "1s");
    assertThat(result.exit()).isNotZero();
    assertThat(result.stdout()).contains("cannot freeze domain web");
    assertThawed();
    assertThat(lumeo.run("snapshot", "list").stdout()).doesNotContain("late");
  }

  @Test
  void guestIsThawedAfterLumeoIsKilled() throws IOException {
    guest.shell("echo 2 >/run/delay; : >/run/last");
    try (var run =
        LumeoUpProcess.brief()
            .start("policy", "run", "killed", "--config", configure("killed", "1h"))) {
      var process = ProcessHandle.of(run.pid()).orElseThrow();
      run.await(() -> process.descendants().anyMatch(GuestOnPoolIT::isFreezing));
      run.kill();
    }
    await().ignoreExceptions().untilAsserted(this::assertThawed);
  }

  private static boolean isFreezing(ProcessHandle process) {
    return process.info().commandLine().orElse("").matches("\\S*virsh .* domfsfreeze .*");
  }

  private void assertThawed() {
    assertThat(guest.agent("guest-fsfreeze-status", Map.of()).asString()).isEqualTo("thawed");
    assertThat(guest.shell("cat /run/last; touch /mnt/vdb/thawed")).isEqualTo("thaw");
    guest.shell("echo 0 >/run/delay");
  }

  private ExternalTool.Result runPolicy(String id, String deadline) throws IOException {
    return InProcessCli.run("policy", "run", id, "--config", configure(id, deadline));
  }

  private Path configure(String id, String deadline) throws IOException {
    return Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        audit: {file: %1$s/audit.log}
        hosts:
          - {name: pool, kind: pool, directory: %1$s/pool}
        policies:
          - id: %2$s
            volumes: [{name: 'web-*'}]
            except: [{name: load}]
            schedule: '0 0 1 1 *'
            domain: {name: web, uri: '%3$s', deadline: %4$s}
        """
            .formatted(directory, id, libvirt.uri(), deadline));
  }

  /// Reads a file of the latest snapshot without replaying the journal, which a freeze leaves
  /// empty.
  private String readFromSnapshot(String volume, String file) throws IOException {
    var image = directory.resolve("snapshot.raw");
    Files.deleteIfExists(image);
    lumeo.run("volume", "export", volume + "@latest", image).expectSuccess();
    var debugfs = ExternalTool.named("debugfs");
    assertThat(debugfs.run("-R", "features", image).stdout()).doesNotContain("needs_recovery");
    return debugfs.run("-R", "cat " + file, image).expectSuccess().stdout();
  }

  private void restartServer() {
    lumeo.close();
    lumeo = LumeoUpProcess.in(directory.resolve("pool"));
    guest.awaitWrites("vda", 100);
  }

  private ExternalTool.Result grow(LibvirtDaemon host, String domain, String volume, String size) {
    return lumeo.run("volume", "resize", volume, size, "--domain", domain, "--connect", host.uri());
  }

  private long size(String disk) {
    return Long.parseLong(guest.shell("blockdev --getsize64 /dev/" + disk));
  }

  private String disk(String volume) {
    return VirtualMachine.diskOf(lumeo.run("volume", "export", volume, "--output", "json"));
  }

  private ExternalTool.Result asUser(String user, String export) {
    var uri = "nbd+unix:///%s?socket=%s".formatted(export, directory.resolve("pool/nbd.sock"));
    return ExternalTool.named("runuser").run("-u", user, "--", "nbdinfo", "--size", uri);
  }

  private static void qemuImg(Object... arguments) {
    ExternalTool.named("qemu-img").run(arguments).expectSuccess();
  }

  @Test
  @Nightly
  void guestOpensAndGrowsAnEncryptedVolume() throws IOException {
    // The rig's newer libvirt has no secret driver.
    try (var host =
        LibvirtDaemon.start(directory.resolve("secrets"), LibvirtDaemon.Release.INSTALLED)) {
      useEncryptedVolume(host);
    }
  }

  private void useEncryptedVolume(LibvirtDaemon host) throws IOException {
    var key = EncryptedVolumeScenario.key(directory, 'a');
    lumeo.run("volume", "create", "secret", "34M", "--encrypt", "--key-file", key).expectSuccess();
    lumeo.run("volume", "grant", "secret", "--user", QEMU_USER).expectSuccess();
    lumeo
        .run("volume", "export", "secret")
        .stdout()
        .lines()
        .filter(line -> line.contains("virsh"))
        .forEach(line ->
            ExternalTool.named("sh")
                .with("LIBVIRT_DEFAULT_URI", host.uri())
                .run("-c", line.replace("KEY_FILE", key.toString()))
                .expectSuccess());

    try (var machine = host.boot("secret", disk("secret"))) {
      machine.shell(
          "echo '%s' | dd of=/dev/vda conv=fsync".formatted(EncryptedVolumeScenario.PLAINTEXT));
      lumeo
          .run("volume", "resize", "secret", "66M", "--domain", "secret", "--connect", host.uri())
          .expectSuccess();
      assertThat(host.virsh("domblkinfo", "secret", "vda").stdout())
          .containsPattern("Capacity: +" + (64 << 20));
    }
    EncryptedVolumeScenario.expectNoSecretIn(directory.resolve("pool"));
  }
}
