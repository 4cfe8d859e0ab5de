package io.lumeo.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

class VolumeSourceTest {
  @Test
  void nbdExportIsOpenedByUuid() throws IOException {
    var unix = VolumeSource.of("nbd+unix:///db?socket=/a b/nbd.sock", "1234", false);
    assertThat(unix.socket()).hasValue(Path.of("/a b/nbd.sock"));
    assertThat(unix.blockdev("n", false))
        .containsEntry("export", "reconnect/1234#" + unix.claim())
        .containsEntry("reconnect-delay", Integer.MAX_VALUE);

    var tcp = VolumeSource.of("nbd://[::1]:10809/db", "1234", true);
    assertThat(tcp.blockdev("n", false))
        .containsEntry("server", Map.of("type", "inet", "host", "::1", "port", "10809"))
        .containsEntry("export", "reconnect/1234#" + tcp.claim())
        .containsEntry("read-only", true);
  }

  @Test
  void everyConnectionOfAnAttachmentNamesItsHolder() throws IOException {
    var source = VolumeSource.nbd("/s", "1234", false).pinned();

    assertThat(source.blockdev("n", true))
        .containsEntry("export", "trim-zeroes/reconnect/1234#" + source.claim());
    assertThat(source.companionBlockdev("n"))
        .containsEntry("export", "shared/reconnect/1234#" + source.claim());
  }

  @Test
  void exportNameSurvivesEncoding() throws IOException {
    var source = VolumeSource.nbd("/s", "db@a+b", false);
    assertThat(source.blockdev("n", false))
        .containsEntry("export", "reconnect/db@a+b#" + source.claim());
  }

  @Test
  void cephKeyringIsPassedInTheEnvironment() throws IOException {
    var source = VolumeSource.of("rbd:pool/space/image:id=vm:keyring=/k", "1234", false);
    assertThat(source.blockdev("n", false))
        .containsAllEntriesOf(
            Map.of("pool", "pool", "namespace", "space", "image", "image", "user", "vm"))
        .doesNotContainKeys("snapshot", "conf");
    assertThat(source.environment()).containsExactly("CEPH_KEYRING=/k");
  }

  @Test
  void otherProtocolsAreRejected() {
    assertThatThrownBy(() -> new VolumeSource("iscsi://host/target", false).blockdev("n", false))
        .isInstanceOf(StorageException.Unsupported.class);
  }
}
