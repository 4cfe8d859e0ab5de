package io.lumeo.compatibility.cluster;

import static io.lumeo.compatibility.containers.CsiClient.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Empty;
import io.grpc.Status.Code;
import io.lumeo.block.holder.HolderLifetime;
import io.lumeo.compatibility.containers.ClaimMatrix;
import io.lumeo.compatibility.containers.CsiClient;
import io.lumeo.compatibility.containers.PluginProcess;
import io.lumeo.grpc.generated.Csi;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.NbdControlRequest.RequestedHolder;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The CSI driver in shared mode. The lost node is a QEMU client, because one machine attaches a
/// volume only once. Needs root.
@Tag("plugins")
class CsiOnClusterIT {
  @TempDir private Path scratch;

  @Test
  void volumeMovesFromALostNodeWhichCanNoLongerWrite() throws IOException {
    var directory = scratch.resolve("cluster");
    var socket = scratch.resolve("csi.sock");
    try (var cluster = ProcessCluster.start(directory, 1, 3, 2);
        var _ =
            new PluginProcess(
                "csi",
                "--dir",
                directory,
                "--shared",
                "--endpoint",
                "unix://" + socket,
                "--node-id",
                "gateway-2",
                "--gateway",
                cluster.nbdSocket("gateway-2").getParent());
        var csi = new CsiClient(socket, scratch)) {
      var volume = csi.create(CsiClient.request("db", 16).putParameters("replicas", "3"));
      var lost = "nbd+unix:///reconnect/db%23stale?socket=" + cluster.nbdSocket("gateway-1");
      var qemuIo = ExternalTool.named("qemu-io");
      assertFails(Code.NOT_FOUND, () -> csi.attach(volume, "unknown"));
      csi.attach(volume, "gateway-1");
      var attachment =
          new RequestedHolder("stale", true, "one", "", HolderLifetime.ofPath(scratch));
      NbdClient.control(
          UnixDomainSocketAddress.of(cluster.nbdSocket("gateway-1")),
          new NbdControlRequest(NbdControlRequest.Operation.ATTACH, volume, attachment),
          null,
          null);
      qemuIo.run("-f", "raw", "-c", "write -P 0x41 0 4k", lost).expectSuccess();
      assertFails(Code.FAILED_PRECONDITION, () -> csi.attach(volume, "gateway-2"));

      cluster.signal("gateway-1", "STOP");
      csi.detach(volume, "gateway-1");
      csi.attach(volume, "gateway-2");
      var device = csi.publish(volume, CsiClient.BLOCK);
      try {
        cluster.signal("gateway-1", "CONT");
        assertThat(qemuIo.run("-f", "raw", "-c", "write -P 0x42 0 4k", lost).exit()).isNotZero();

        cluster.kill("gateway-2");
        try (var writer = qemuIo.start("-f", "raw", "-n", "-c", "write -P 0x43 4k 4k", device)) {
          cluster.start("gateway-2");
          assertThat(writer.awaitEnd()).as(writer::output).isZero();
        }
        csi.expand(volume, 32);
        qemuIo
            .run(
                "-f",
                "raw",
                "-n",
                "-c",
                "read -P 0x41 0 4k",
                "-c",
                "read -P 0x43 4k 4k",
                "-c",
                "write 31M 4k",
                device)
            .expectSuccess();

        // The volume leaves and returns, while this node has not noticed.
        csi.detach(volume, "gateway-2");
        csi.attach(volume, "gateway-2");
        assertFails(Code.FAILED_PRECONDITION, () -> csi.stage(volume, CsiClient.BLOCK));
        cluster.kill("gateway-2");
        cluster.start("gateway-2");
        await()
            .atMost(TestTimeouts.HANG)
            .until(() ->
                csi.stats(volume).getVolumeCondition().getMessage().contains("detached by force"));
        assertThat(qemuIo.run("-f", "raw", "-n", "-c", "write -P 0x44 0 4k", device).exit())
            .isNotZero();
        csi.release(volume);
        qemuIo
            .run("-f", "raw", "-n", "-c", "read -P 0x41 0 4k", csi.publish(volume, CsiClient.BLOCK))
            .expectSuccess();
      } finally {
        csi.release(volume);
      }
      csi.detach(volume, "gateway-2");
      csi.delete(volume);

      new ClaimMatrix(
              csi, Map.of("replicas", "3", "min-replicas", "2", "thick", "false"), "gateway-2")
          .check();
      assertThat(
              new ClaimMatrix(csi, Map.of(), "gateway-2")
                  .checkClasses(
                      List.of(
                          Map.of("replicas", "2", "max-iops", "5000"), Map.of("thick", "true"))))
          .isZero();
      checkFreezeOnTheHoldersNode(csi, directory);

      assertThat(isReady(csi)).isTrue();
      cluster.kill("master-1");
      assertThat(isReady(csi)).as("the sidecars must give up their leases").isFalse();
    }
  }

  /// The command sees no attachment of its own, like the snapshotter on another node.
  private static void checkFreezeOnTheHoldersNode(CsiClient csi, Path cluster) throws IOException {
    var volume = csi.create(CsiClient.request("files", 16));
    csi.attach(volume, "gateway-2");
    try {
      Files.writeString(
          csi.publish(volume, CsiClient.fileSystem("ext4")).resolve("f"), "never synced");
      var script =
          """
          mount -t tmpfs none /run
          "$0" snapshot create files s 2>&1
          "$0" snapshot mount files@s /run/s --dir "$LUMEO_DIR/gateway-1"
          cat /run/s/f
          "$0" volume umount /run/s
          """;
      var result =
          ExternalTool.of(PrivateMountNamespace.with("--pid", "--mount-proc", "--kill-child"))
              .with("LUMEO_DIR", cluster.toString())
              .run("sh", "-ec", script, Launcher.path());
      assertThat(result.expectSuccess().stdout())
          .contains("never synced")
          .doesNotContain("crash-consistent");
    } finally {
      csi.release(volume);
    }
  }

  private static boolean isReady(CsiClient csi) {
    return csi.grpc
        .call(
            "csi.v1.Identity/Probe",
            Empty.getDefaultInstance(),
            Csi.ProbeResponse.getDefaultInstance())
        .getReady()
        .getValue();
  }
}
