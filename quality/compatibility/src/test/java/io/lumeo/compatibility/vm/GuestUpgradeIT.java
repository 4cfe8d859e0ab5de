package io.lumeo.compatibility.vm;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.LastRelease;
import io.lumeo.testing.rig.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Upgrades a pool's server from the last release, under a running guest and a mount.
@Nightly
@Tag("service")
@Tag("nbd")
@Tag("host")
class GuestUpgradeIT {
  @TempDir private Path directory;

  @Test
  void guestAndMountKeepTheirVolumesAndLoseNothing() throws IOException {
    LibvirtDaemon.allowTraversal(directory);
    var pool = directory.resolve("pool");
    var mount = directory.resolve("mnt");
    var release =
        ExternalTool.of(List.of(LastRelease.launcher()))
            .with("JAVA_HOME", System.getProperty("java.home"))
            .with(Launcher.OPTIONS_VARIABLE, Launcher.SHORT_LIVED)
            .with("LUMEO_DIR", pool.toString())
            .within(TestTimeouts.LONG_JOB);
    assertThat(release.run("--version").stdout()).contains(LastRelease.VERSION);
    try (var old = LumeoUpProcess.in(pool, release);
        var libvirt = LibvirtDaemon.start(directory.resolve("libvirt"))) {
      release.run("volume", "create", "disk", "2G").expectSuccess();
      release.run("volume", "grant", "disk", "--user", LibvirtDaemon.QEMU_USER).expectSuccess();
      var guest =
          libvirt.boot(
              "web",
              VirtualMachine.diskOf(release.run("volume", "export", "disk", "--output", "json")));
      guest.startWorkload("vda");
      release.run("snapshot", "create", "disk@released").expectSuccess();
      release.run("volume", "mount", "vol0", mount, "--fs", "ext4").expectSuccess();
      Files.writeString(mount.resolve("note"), "unsynced");

      old.stop();
      try (var upgraded = old.restart()) {
        try {
          guest.awaitWrites("vda", 100);
          assertThat(upgraded.run("snapshot", "rollback", "disk@released", "--yes").exit())
              .as("rollback under the guest")
              .isNotZero();
          upgraded.run("snapshot", "create", "disk@upgraded", "vol0@frozen").expectSuccess();
          upgraded
              .run("volume", "resize", "disk", "3G", "--domain", "web", "--connect", libvirt.uri())
              .expectSuccess();
          guest.awaitWrites("vda", 100);
          guest.verifyWorkload("vda");
          assertThat(guest.state()).isEqualTo("running (booted)");
        } finally {
          upgraded.umount("vol0");
        }
        upgraded.mount("vol0@frozen", mount);
        assertThat(mount.resolve("note")).hasContent("unsynced");
      }
    }
  }
}
