package io.lumeo.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.filesystem.FstabFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PersistentMountsTest {
  @Test
  void lineOfRelease020StillNamesItsVolume(@TempDir Path directory) throws IOException {
    var fstab =
        Files.writeString(
            directory.resolve("fstab"),
            "tank:db /srv/db lumeo noatime,key-file=/etc/key,_netdev,nofail,x-lumeo.uuid=1234,"
                + "x-systemd.mount-timeout=1h,x-systemd.after=lumeo-server.service 0 0\n");

    var entry =
        new PersistentMounts(new FstabFile(fstab, "lumeo"))
            .of("1234", Optional.empty())
            .orElseThrow();

    assertThat(entry.source()).isEqualTo("tank:db");
    assertThat(entry.target()).isEqualTo("/srv/db");
    assertThat(PersistentMounts.keyFileIn(entry.options())).hasValue(Path.of("/etc/key"));
  }
}
