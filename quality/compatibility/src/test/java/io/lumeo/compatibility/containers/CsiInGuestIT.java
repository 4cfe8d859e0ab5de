package io.lumeo.compatibility.containers;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import io.lumeo.compatibility.lvm.LvmGuest;
import io.lumeo.grpc.generated.Csi;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.Launcher;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The CSI driver with logical volumes and kernel NBD devices, in a guest. `curl` is the gRPC
/// client.
@Tag("plugins")
@Nightly
class CsiInGuestIT {
  private static final String START =
      """
      lumeo() { %s "$@"; }
      await() { until "$@"; do kill -0 $! || { cat /run/*.log >&2; exit 1; }; busybox usleep 100000; done; }
      driver() {
        lumeo csi --endpoint unix:///run/csi.sock --node-id n "$@" >/run/csi.log 2>&1 &
        await grep -qs listening /run/csi.log
      }
      """
          .formatted("'" + Launcher.path() + "'");

  @TempDir private Path scratch;
  private LvmGuest guest;

  @BeforeEach
  void boot() throws IOException {
    guest = LvmGuest.boot(scratch, 512);
  }

  @AfterEach
  void stop() {
    guest.close();
  }

  private void shell(String script) {
    guest.rig.shell(START + script).expectSuccess();
  }

  @Test
  void logicalVolumeIsItsOwnDevice() throws IOException {
    // Lumeo does not pass LVM_SYSTEM_DIR on, and the guest has no udev.
    shell("mount --bind $LVM_SYSTEM_DIR /etc/lvm");
    shell("lvcreate -q --thinpool thin -L 400M vg; driver --system local");
    var volume = publishAndGrow("/dev/mapper/vg-db");
    var snapshot =
        Csi.CreateSnapshotRequest.newBuilder()
            .setSourceVolumeId(volume)
            .setName("snapshot-1")
            .build();
    var id =
        Csi.SnapshotResponse.parseFrom(call("Controller/CreateSnapshot", snapshot))
            .getSnapshot()
            .getSnapshotId();
    var source = Csi.VolumeContentSource.newBuilder().setSnapshot(CsiClient.id(id));
    call(
        "Controller/CreateVolume",
        CsiClient.request("clone", 160).setVolumeContentSource(source).build());
    release(volume);

    shell(
        """
        lvchange -an vg/clone
        lumeo volume mount local:vg/clone /run/clone
        grep -q written /run/clone/note
        lumeo volume umount local:vg/clone
        """);
  }

  @Test
  void kernelDeviceGrowsAndOutlivesAllProcesses() throws IOException {
    shell(
        """
        busybox ifconfig lo up
        lumeo up /run/pool --nbd unix --rest 0 >/run/up.log 2>&1 &
        await test -e /run/pool/server.json
        driver --dir /run/pool
        """);
    var volume = publishAndGrow("/dev/nbd1000");

    // As when a container runtime kills the driver's control group.
    shell(
        """
        pkill -KILL -f '[M]ain (csi|helper|up)'
        rm /run/csi.log /run/pool/server.json
        (echo paused >/run/target/note && sync /run/target/note) &
        writer=$!
        lumeo up /run/pool --nbd unix --rest 0 >/run/up.log 2>&1 &
        await test -e /run/pool/server.json
        driver --dir /run/pool
        wait $writer
        """);
    release(volume);
    shell("test ! -e /sys/block/nbd1000/pid");
  }

  private String publishAndGrow(String device) throws IOException {
    // The first volume of 'lumeo up' is 30 times as large as the guest's tmpfs.
    var request = CsiClient.request("db", 64).putParameters("overcommit", "100");
    var created = call("Controller/CreateVolume", request.build());
    var volume = Csi.VolumeResponse.parseFrom(created).getVolume().getVolumeId();
    call(
        "Node/NodePublishVolume",
        Csi.NodePublishRequest.newBuilder()
            .setVolumeId(volume)
            .setStagingTargetPath("/run/staging")
            .setTargetPath("/run/target")
            .setVolumeCapability(CsiClient.fileSystem(""))
            .build());
    shell(
        "grep '^%s /run/target ext4' /proc/mounts; echo written >/run/target/note; sync"
            .formatted(device));
    shell(
        "(until test -e /run/stop; do date >/run/target/busy && sync; done; touch /run/stopped) >/dev/null 2>&1 &");
    call(
        "Node/NodeExpandVolume",
        Csi.NodeExpandRequest.newBuilder()
            .setVolumeId(volume)
            .setVolumePath("/run/target")
            .setCapacityRange(CsiClient.request("", 128).getCapacityRange())
            .build());
    shell(
        "touch /run/stop; until test -e /run/stopped; do busybox usleep 100000; done; fallocate --length 80M /run/target/large");
    return volume;
  }

  private void release(String volume) throws IOException {
    var request = Csi.NodePathRequest.newBuilder().setVolumeId(volume);
    call("Node/NodeUnpublishVolume", request.setPath("/run/target").build());
    call("Node/NodeUnstageVolume", request.setPath("/run/staging").build());
    call("Controller/DeleteVolume", CsiClient.id(volume));
  }

  /// A gRPC message has a prefix of five bytes: a compression flag and its length.
  private byte[] call(String method, MessageLite request) throws IOException {
    var framed = CsiClient.frame(request);
    var result =
        guest.rig.shell(
            """
            echo %s | base64 -d | curl --silent --http2-prior-knowledge --unix-socket /run/csi.sock --data-binary @- \\
              -H content-type:application/grpc -H te:trailers --dump-header /run/headers http://localhost/csi.v1.%s | base64 -w0
            cat /run/headers >&2
            """
                .formatted(Base64.getEncoder().encodeToString(framed), method));
    assertThat(result.stderr()).as(method).contains("grpc-status: 0");
    var response = Base64.getDecoder().decode(result.stdout().strip());
    return Arrays.copyOfRange(response, 5, response.length);
  }
}
