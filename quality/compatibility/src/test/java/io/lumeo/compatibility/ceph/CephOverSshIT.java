package io.lumeo.compatibility.ceph;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.compatibility.SshHost;
import io.lumeo.server.InProcessCli;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.CephTestCluster;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// `bin/lumeo` drives a real Ceph through ssh and sudo. Only the other host has Ceph's
/// configuration, and only its root can read the keyring.
@Nightly
@Tag("ceph")
@Tag("commands")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CephOverSshIT {
  private static final int MIB = 1 << 20;

  private final StringBuilder printed = new StringBuilder();
  private Path directory;
  private CephTestCluster ceph;
  private SshHost host;
  private String key;

  @BeforeAll
  void begin(@TempDir Path own) throws IOException {
    directory = own;
    ceph = CephTestCluster.start(own.resolve("c"));
    key = ceph.ceph("auth", "get-key", "client.lumeo").strip();
    host =
        new SshHost(
            own.resolve("ssh"),
            """
            mount -t tmpfs none /etc/ceph
            grep -v ^keyring %1$s >/etc/ceph/ceph.conf
            install -m 600 %2$s /etc/ceph/ceph.client.lumeo.keyring
            sed 's/key = /key = ?/' %2$s >/etc/ceph/damaged
            """
                .formatted(ceph.options().get("conf"), ceph.options().get("keyring")));
    Files.writeString(
        own.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        audit: {file: %1$s/state/audit.jsonl}
        hosts:
          - {name: big, kind: ceph, client: %2$s, user: lumeo, privileges: sudo}
          - {name: unprivileged, kind: ceph, client: %2$s, user: lumeo}
          - {name: damaged, kind: ceph, client: %2$s, user: lumeo, privileges: sudo, keyring: /etc/ceph/damaged}
          - {name: home, kind: pool, directory: %1$s/pool}
        """
            .formatted(own, host.name()));
    InProcessCli.run("pool", "create", "--dir", own.resolve("pool"), "--data-size", "256M")
        .expectSuccess();
  }

  @AfterAll
  void end() {
    ceph.close();
    host.close();
  }

  @AfterEach
  void noKeyIsInAnArgumentAMessageOrARecord() throws IOException {
    var all = new StringBuilder(printed).append(host.sudoLog());
    try (var files = Files.walk(directory.resolve("state"))) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        all.append(Files.readString(file, ISO_8859_1));
      }
    }
    assertThat(all.indexOf(key.substring(12, 36))).as("where the secret is").isNegative();
  }

  private ExternalTool.Result attempt(String line) {
    var result =
        host.knownTo(LumeoUpProcess.brief())
            .with("LUMEO_CONFIG", directory.resolve("lumeo.yaml").toString())
            .run((Object[]) line.split(" ", -1));
    printed.append(result.stdout()).append(result.stderr());
    return result;
  }

  private String lumeo(String line) {
    return attempt(line).expectSuccess().stdout();
  }

  @Test
  void snapshotsAreCreatedListedAndInspected() throws IOException {
    var files = Files.createDirectory(directory.resolve("files"));
    Files.writeString(files.resolve("note"), "it came back");
    var image = directory.resolve("ext4");
    ExternalTool.named("mkfs.ext4").run("-q", "-d", files, image, "8M").expectSuccess();
    ceph.rbd("import", image, "db");
    lumeo("volume create big:rbd/log 8M");

    lumeo("snapshot create big:rbd/db@db-noon big:rbd/log@log-noon");

    assertThat(ceph.rbd("ls", "--long")).contains("db@db-noon", "log@log-noon");
    assertThat(lumeo("snapshot list big:")).contains("db-noon", "log-noon");
    lumeo("snapshot restore big:rbd/db@db-noon --file note --to " + directory.resolve("back"));
    assertThat(directory.resolve("back/note")).hasContent("it came back");
    assertThat(ceph.rbd("ls").lines()).as("the clone is gone").isSubsetOf("db", "log", "disk");
    assertThat(host.sudoLog()).contains("anna : ", "USER=root", " --id lumeo snap create");
    assertThat(directory.resolve("state/audit.jsonl")).content().contains("db-noon");
  }

  @Test
  void copiesWorkInBothDirectionsAndThenIncrementally() throws IOException {
    var model = new byte[12 * MIB];
    new Random(1).nextBytes(model);
    Arrays.fill(model, 5 * MIB, 11 * MIB, (byte) 0);
    ceph.rbd("import", Files.write(directory.resolve("disk"), model), "disk");
    ceph.rbd("snap", "create", "disk@monday");
    lumeo("snapshot copy big:rbd/disk@monday home:");
    ExternalTool.named("qemu-io")
        .run("-f", "raw", "-c", "write -P 7 2M 64K", ceph.qemuAddress("rbd/disk"))
        .expectSuccess();
    Arrays.fill(model, 2 * MIB, 2 * MIB + (64 << 10), (byte) 7);
    ceph.rbd("snap", "create", "disk@tuesday");

    assertThat(lumeo("snapshot copy big:rbd/disk@tuesday home:")).contains("64 KiB");

    var arrived = new byte[model.length];
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(directory.resolve("pool")), null);
        var device = volumes.open("tuesday")) {
      device.read(0, MemorySegment.ofArray(arrived));
    }
    assertThat(Arrays.mismatch(arrived, model)).isNegative();

    ceph.rbd("namespace", "create", "rbd/back");
    lumeo("snapshot copy home:tuesday big:rbd/back");

    var returned = directory.resolve("returned");
    var copy = ceph.rbd("ls", "--long", "rbd/back").replaceAll("(?s).*\\s(\\S+@\\S+).*", "$1");
    assertThat(copy).contains("tuesday");
    ceph.rbd("export", "rbd/back/" + copy, returned);
    assertThat(Arrays.mismatch(Files.readAllBytes(returned), model)).isNegative();
  }

  @Test
  void aKeyringThatCannotBeReadIsNamedAsTheCause() {
    for (var system : new String[] {"unprivileged", "damaged"}) {
      var refusal = attempt("pool list %s:".formatted(system));

      assertThat(refusal.exit()).isNotZero();
      assertThat(refusal.stderr()).contains("check the user, its keyring");
    }
  }
}
