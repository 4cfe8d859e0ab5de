package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.compatibility.vm.LibvirtDaemon;
import io.lumeo.compatibility.vm.VirtualMachine;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A guest under libvirt, on an imported volume of a cluster of real processes.
@Tag("gateway")
@Tag("service")
@Nightly
class GuestOnClusterIT {
  @TempDir Path directory;

  @Test
  void grantedDiskSurvivesAKilledGatewayAndGrows() throws IOException {
    LibvirtDaemon.allowTraversal(directory);
    var image = directory.resolve("disk.qcow2");
    ExternalTool.named("qemu-img").run("create", "-f", "qcow2", image, "1G").expectSuccess();
    ExternalTool.named("qemu-io").run("-c", "write -P 0x61 1000M 4k", image).expectSuccess();
    try (var cluster = ProcessCluster.start(directory.resolve("c"), 1, 3, 1);
        var libvirt = LibvirtDaemon.start(directory.resolve("libvirt"))) {
      LibvirtDaemon.allowTraversal(directory.resolve("c"));
      LibvirtDaemon.allowTraversal(directory.resolve("c/gateway-1"));
      cluster.run("volume", "import", "db", image).expectSuccess();
      var disk = VirtualMachine.diskOf(cluster.run("volume", "export", "db", "--output", "json"));
      assertThat(libvirt.create("db", disk).expectExit(1).stderr())
          .contains("user nobody has no access to");

      var granted = cluster.run("volume", "grant", "db", "--user", LibvirtDaemon.QEMU_USER);
      assertThat(granted.expectSuccess().stderr()).isEmpty();
      var guest = libvirt.boot("db", disk);
      assertThat(guest.shell("dd if=/dev/vda bs=4k skip=256000 count=1 status=none | head -c 3"))
          .isEqualTo("aaa");
      guest.startWorkload("vda");
      guest.awaitWrites("vda", 30);
      cluster.kill("gateway-1");
      cluster.start("gateway-1");
      guest.awaitWrites("vda", 30);

      cluster
          .run("volume", "resize", "db", "2G", "--domain", "db", "--connect", libvirt.uri())
          .expectSuccess();
      await().until(() -> guest.shell("blockdev --getsz /dev/vda").equals("4194304"));
      guest.shell("echo end | dd of=/dev/vda bs=4k seek=524287 conv=sync,fsync");
      guest.awaitWrites("vda", 30);
      guest.verifyWorkload("vda");
      assertThat(guest.state()).isEqualTo("running (booted)");
    }
  }
}
