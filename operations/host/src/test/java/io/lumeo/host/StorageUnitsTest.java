package io.lumeo.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class StorageUnitsTest {
  @Test
  void directoryIsEscapedAsBySystemd() {
    assertThat(StorageUnits.ofPool(Path.of("/.srv/my p-1.x_%")))
        .isEqualTo("lumeo-pool@\\x2esrv-my\\x20p\\x2d1.x_\\x25.service");
  }

  @Test
  void poolOfAnotherUserDoesNotWaitForThePackagedServer() {
    assertThat(StorageUnits.serving(ownedBy("root"))).containsExactly("lumeo-pool@srv-p.service");
    assertThat(StorageUnits.serving(ownedBy("lumeo"))).contains("lumeo-server.service");
    assertThat(StorageUnits.neededBy(ownedBy("root")))
        .contains("lumeo-pool@srv-p.service", "network.target");
  }

  @Test
  void processBelongsToItsOutermostUnit() {
    assertThat(
            StorageUnits.unitIn("0::/user.slice/user-1.slice/user@1.service/app.slice/a.scope\n"))
        .contains("user@1.service");
    assertThat(StorageUnits.unitIn("0::/\n")).isEmpty();
  }

  private static Attachment ownedBy(String user) {
    var source = VolumeSource.nbd("/srv/p/nbd.sock", "v", false);
    return new Attachment("id", "v", null, "/srv/p", user, Attachment.Purpose.MOUNT, source);
  }
}
