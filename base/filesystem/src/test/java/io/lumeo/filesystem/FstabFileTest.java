package io.lumeo.filesystem;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FstabFileTest {
  private static final String OTHERS =
      "# caf\u00e9 in Latin-1\nUUID=1\t/home/  ext4 defaults 0 2\n\n#/p:v /mnt lumeo ro\n";

  @TempDir private Path directory;
  private FstabFile fstab;

  @BeforeEach
  void write() throws IOException {
    fstab =
        new FstabFile(
            Files.writeString(directory.resolve("fstab"), OTHERS.strip(), ISO_8859_1), "lumeo");
  }

  @Test
  void entryIsEscapedReplacedAndRemovedWithoutChangingOtherLines() throws IOException {
    fstab.put("/a pool:v", "/mnt", List.of("ro"));
    fstab.put("/a pool:v", "/new\nline", List.of("_netdev", "nofail"));

    assertThat(fstab.file())
        .content(ISO_8859_1)
        .isEqualTo(OTHERS + "/a\\040pool:v /new\\012line lumeo _netdev,nofail 0 0\n");
    assertThat(fstab.entries()).extracting(FstabFile.Entry::source).containsExactly("/a pool:v");

    fstab.remove("/new\nline");
    fstab.remove("/home");
    assertThat(fstab.file()).content(ISO_8859_1).isEqualTo(OTHERS);
  }

  @Test
  void mountPointOfAnotherFileSystemIsRefused() {
    assertThatThrownBy(() -> fstab.put("/p:v", "/home", List.of("ro")))
        .hasMessageContaining("already mounts UUID=1");
  }
}
