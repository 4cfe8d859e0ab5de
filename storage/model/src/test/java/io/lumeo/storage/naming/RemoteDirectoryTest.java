package io.lumeo.storage.naming;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RemoteDirectoryTest {
  @ParameterizedTest
  @CsvSource({
    "nas:/srv/pool, nas, /srv/pool, nas",
    "backup@nas.example.com:/srv//my pool/, backup@nas.example.com, /srv/my pool, nas.example.com",
    "ssh://backup@nas:2222/srv/pool, ssh://backup@nas:2222, /srv/pool, nas",
    "[2001:db8::1]:/srv/pool, ssh://[2001:db8::1], /srv/pool, [2001:db8::1]"
  })
  void namesAMachineAndADirectory(String text, String destination, Path directory, String host) {
    var parsed = RemoteDirectory.parse(text).orElseThrow();
    assertThat(parsed).isEqualTo(new RemoteDirectory(destination, directory));
    assertThat(parsed.host()).isEqualTo(host);
    assertThat(RemoteDirectory.parse(parsed.toString())).contains(parsed);
    assertThat(StorageAddress.directoryOf(text)).isEmpty();
    assertThat(StorageAddress.parse(text + ":docs@12:30").system()).isEqualTo(text);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"./a:/b", "/a:/b", "nas", "nas:vg/pool", "ssh://nas:22", "s3://b/p", "-oX:/b"})
  void otherSystemsAreNone(String text) {
    assertThat(RemoteDirectory.parse(text)).isEmpty();
  }
}
