package io.lumeo.service.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class VolumeSourceTest {
  @Test
  void nbdExportIsOpenedByUuid() throws IOException {
    var unix = VolumeSource.of("nbd+unix:///db?socket=/a b/nbd.sock", "1234", false);
    assertThat(unix.socket()).hasValue(Path.of("/a b/nbd.sock"));
    assertThat(unix.blockdev("n", false))
        .containsEntry("export", "reconnect/1234")
        .containsEntry("reconnect-delay", 600);

    var tcp = VolumeSource.of("nbd://[::1]:10809/db", "1234", true);
    assertThat(tcp.blockdev("n", false))
        .containsEntry("server", Map.of("type", "inet", "host", "::1", "port", "10809"))
        .containsEntry("export", "reconnect/1234")
        .containsEntry("read-only", true);
  }

  @Test
  void clusterVolumeIsOpenedAsItsAttachmentAndNeverAsAStandby() throws IOException {
    var address = "nbd+unix:///db?socket=/nbd.sock";
    assertThat(VolumeSource.ofCluster(address, "1234", List.of(), false).blockdev("n", false))
        .containsEntry("export", "1234");
    var tags = List.of(VolumeTags.attachment("7"));
    assertThat(VolumeSource.ofCluster(address, "1234", tags, false).blockdev("n", false))
        .containsEntry("export", "1234#7");
  }

  @Test
  void exportNameSurvivesEncoding() throws IOException {
    assertThat(VolumeSource.nbd("/s", "db@a+b", false).blockdev("n", false))
        .containsEntry("export", "db@a+b");
  }

  @Test
  void cephKeyringIsPassedInTheEnvironment() throws IOException {
    var source = VolumeSource.of("rbd:pool/space/image:id=vm:keyring=/k", "1234", false);
    assertThat(source.blockdev("n", false))
        .containsAllEntriesOf(
            Map.of("pool", "pool", "namespace", "space", "image", "image", "user", "vm"))
        .doesNotContainKeys("snapshot", "conf");
    assertThat(source.environment(false)).containsExactly("CEPH_KEYRING=/k");
  }

  @Test
  void otherProtocolsAreRejected() {
    assertThatThrownBy(() -> new VolumeSource("iscsi://host/target", false).blockdev("n", false))
        .isInstanceOf(StorageException.Unsupported.class);
  }
}
