package io.lumeo.compatibility.vm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.compatibility.UnixSocketRelay;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.server.InProcessCli;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Migrates a running guest between two hypervisors, each with its own gateway of one cluster.
@Nightly
@Tag("gateway")
@Tag("master")
class GuestLiveMigrationIT {
  private static final String GUEST = "guest";
  private static final String DISK =
      """
      <disk type='network' device='disk'>
        <driver name='qemu' type='raw' cache='none'/>
        <source protocol='nbd' name='reconnect/%s'>
          <host transport='unix' socket='%s'/>
          <reconnect delay='600'/>
        </source>
        <target dev='vda' bus='virtio'/>
      </disk>
      """;

  @TempDir Path directory;

  /// `vda` is written all the time. `vdb` is idle during the migrations.
  @Test
  void guestKeepsWritingThroughACanceledMigrationAndARoundTrip() throws IOException {
    LibvirtDaemon.allowTraversal(directory);
    try (var cluster = InProcessCluster.start(directory.resolve("c"), 1, 3, 2);
        var admin = ClusterAdminClient.open(cluster.credentials());
        var _ = relay(cluster, 1);
        var _ = relay(cluster, 2);
        var one = LibvirtDaemon.start(directory.resolve("one"));
        var two = LibvirtDaemon.start(directory.resolve("two"))) {
      create(cluster, "busy");
      create(cluster, "idle");
      var guest =
          one.boot(GUEST, DISK.formatted("busy", socket(1)), DISK.formatted("idle", socket(1)));
      guest.shell("echo first | dd of=/dev/vdb conv=fsync");
      guest.startWorkload("vda");

      var slow = CompletableFuture.supplyAsync(migration(one, two, 2, 1));
      await()
          .until(() ->
              slow.isDone() || one.virsh("domjobinfo", GUEST).stdout().contains("Data processed"));
      one.virsh("domjobabort", GUEST).expectSuccess();
      assertThat(slow.join().expectExit(1).stderr()).contains("canceled");
      guest.awaitWrites("vda", 100);
      assertThat(holder(admin, "busy")).isEqualTo("gateway-1");

      migration(one, two, 2, 1000).get().expectSuccess();
      new VirtualMachine(two, GUEST).awaitWrites("vda", 100);
      assertThat(holder(admin, "busy")).isEqualTo("gateway-2");

      // A second connection keeps the lease at the source, which forces a handover.
      try (var source = NbdClient.connect(UnixDomainSocketAddress.of(socket(2)), "busy")) {
        migration(two, one, 1, 1000).get().expectSuccess();
        guest.awaitWrites("vda", 100);
        assertThatIOException()
            .isThrownBy(() -> source.write(0, MemorySegment.ofArray(new byte[4096])));
      }
      assertThat(holder(admin, "busy")).isEqualTo("gateway-1");
      guest.verifyWorkload("vda");
      guest.shell(
          "echo second | dd of=/dev/vdb bs=6 seek=1 conv=fsync; echo 3 >/proc/sys/vm/drop_caches");
      assertThat(guest.shell("head -c 12 /dev/vdb")).isEqualTo("first\nsecond");

      // A guest that was started by mistake, behind the same gateway or the other, is refused.
      for (int gateway = 1; gateway <= 2; gateway++) {
        try (var second = two.boot("second" + gateway, DISK.formatted("idle", socket(gateway)))) {
          assertThat(second.shell("echo lost | dd of=/dev/vda conv=fsync || echo refused"))
              .contains("refused");
        }
        guest.shell("echo third | dd of=/dev/vdb conv=fsync");
      }
    }
  }

  /// Makes a gateway's socket accessible to QEMU's user.
  private UnixSocketRelay relay(InProcessCluster cluster, int gateway) throws IOException {
    var relay =
        new UnixSocketRelay(socket(gateway), cluster.nbdSocket(gateway), (_, pass) -> pass.run());
    Files.setPosixFilePermissions(relay.socket(), PosixFilePermissions.fromString("rw-rw-rw-"));
    return relay;
  }

  private Path socket(int gateway) {
    return directory.resolve("gateway-%d.sock".formatted(gateway));
  }

  /// Prepares a migration. The hypervisors share a file system, so the socket's path must change.
  private Supplier<ExternalTool.Result> migration(
      LibvirtDaemon from, LibvirtDaemon to, int gateway, int mibPerSecond) throws IOException {
    var definition =
        from.virsh("dumpxml", "--migratable", GUEST)
            .expectSuccess()
            .stdout()
            .replaceAll("gateway-\\d\\.sock", socket(gateway).getFileName().toString());
    var file = Files.writeString(directory.resolve("destination.xml"), definition);
    return () ->
        from.virsh(
            "migrate",
            "--live",
            "--xml=" + file,
            "--bandwidth=" + mibPerSecond,
            "--listen-address=127.0.0.1",
            "--migrateuri=tcp://127.0.0.1",
            GUEST,
            to.uri());
  }

  private static void create(InProcessCluster cluster, String volume) {
    InProcessCli.run("volume", "create", volume, "64M", "--dir", cluster.directory())
        .expectSuccess();
  }

  private static @Nullable String holder(ClusterAdminClient admin, String volume)
      throws IOException {
    return admin.call(new ClusterAdminRequest.ListVolumes(null, 10, false)).volumes().stream()
        .filter(it -> it.name().equals(volume))
        .findAny()
        .orElseThrow()
        .gateway();
  }
}
