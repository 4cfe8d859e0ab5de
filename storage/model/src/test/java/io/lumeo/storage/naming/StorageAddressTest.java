package io.lumeo.storage.naming;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class StorageAddressTest {
  @Test
  void theSystemEndsAtTheLastColon() {
    assertParts("photos", "", "photos");
    assertParts("/dev/vg0/home", "", "/dev/vg0/home");
    assertParts("root@db1:vg0/thin/home@monday", "root@db1", "vg0/thin/home@monday");
    assertParts("ssh://root@db1:22:home", "ssh://root@db1:22", "home");
    assertParts("./a:b@c:photos", "./a:b@c", "photos");
    assertParts("./demo:", "./demo", "");
  }

  private static void assertParts(String text, String system, String path) {
    assertThat(StorageAddress.parse(text))
        .isEqualTo(new StorageAddress(system, path))
        .hasToString(text);
  }

  @Test
  void aDirectoryHasASlashAndIsQuotedForTheShell() {
    assertThat(StorageAddress.directoryOf("demo")).isEmpty();
    assertThat(StorageAddress.directoryOf("ssh://db1")).isEmpty();
    assertThat(StorageAddress.directoryOf("demo/")).contains(Path.of("demo"));
    assertThat(new StorageAddress(StorageAddress.systemOf(Path.of("anna's pool")), "v").quoted())
        .isEqualTo("'./anna'\\''s pool:v'");
  }

  @Test
  void explainsMalformedAddresses() {
    assertRefused("", "it is empty");
    assertRefused(":photos", "the system before ':' is missing");
    assertRefused("./demo", "a directory needs a ':'");
    assertRefused("-oProxyCommand=x:", "cannot begin with '-'");
    assertRefused("https://db1/photos", "URLs can name a system");
    assertRefused("https://db1:8443/photos", "URLs can name a system");
    assertRefused("@monday", "the volume before '@'");
    assertRefused("photos@", "one snapshot");
    assertRefused("photos@a@b", "one snapshot");
    assertRefused("vg0/", "a name must follow '/'");
  }

  private static void assertRefused(String text, String why) {
    assertThatThrownBy(() -> StorageAddress.parse(text)).hasMessageContaining(why);
  }
}
