package io.lumeo.filesystem;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.json.InvalidJsonException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MountTableTest {
  private static final MountTable TABLE =
      MountTable.parseMountInfo(
          """
          22 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
          30 22 7:0 / /mnt/with\\040space rw,relatime shared:5 master:2 - ext4 /dev/loop0 rw
          31 22 7:1 / /mnt/twice rw - ext4 /dev/loop1 rw
          32 22 7:2 / /mnt/twice rw - xfs /dev/loop2 rw
          a line of another kind
          """);

  @Test
  void theDeviceIsFoundByItsDirectory() {
    assertThat(TABLE.at("/").orElseThrow().device()).isEqualTo("8:1");
    assertThat(TABLE.at("/mnt/with space").orElseThrow().device()).isEqualTo("7:0");
    assertThat(TABLE.at("/mnt")).isEmpty();
  }

  @Test
  void theLastMountCoversThoseBefore() {
    assertThat(TABLE.at("/mnt/twice").orElseThrow().device()).isEqualTo("7:2");
  }

  @Test
  void theKernelsOwnTableIsRead() throws Exception {
    assertThat(MountTable.read().at("/")).isPresent();
  }

  @ParameterizedTest
  @CsvSource({
    "rw,rw,false",
    "ro,ro,false",
    "ro,rw,false",
    "rw,ro,true",
    "rw,'rw,emergency_ro',true"
  })
  void aFileSystemThatRejectsTheWritesOfAWritableMountHasFailed(
      String mount, String superblock, boolean failed) {
    var table =
        MountTable.parseMountInfo(
            "1 1 7:0 / /m %s - ext4 /dev/loop0 %s".formatted(mount, superblock));

    assertThat(table.at("/m").orElseThrow().failure().isPresent()).isEqualTo(failed);
  }

  @Test
  void mountsAreFoundByNumberAndByPath() throws InvalidJsonException {
    var table =
        MountTable.parse(
            """
            {"filesystems": [
              {"target":"/", "source":"/dev/sda1", "maj:min":"8:1", "fstype":"ext4",
               "options":"rw,relatime", "used":100, "avail":"200",
               "children": [
                 {"target":"/srv/long", "source":"/dev/mapper/vg-b[/sub]", "maj:min":"0:44",
                  "fstype":"btrfs", "options":"ro", "used":null, "avail":null},
                 {"target":"/b", "source":"/dev/mapper/vg-b", "maj:min":"0:45", "fstype":"btrfs",
                  "options":"rw", "used":1, "avail":2}]}
            ], "later": {"x": 1}}
            """);
    assertThat(table.of("8:1", List.of()))
        .containsExactly(
            new MountEntry("/", "/dev/sda1", "8:1", "ext4", List.of("rw", "relatime"), 100L, 200L));
    assertThat(table.of("254:3", List.of("/dev/vg/b", "/dev/mapper/vg-b")))
        .extracting(MountEntry::target)
        .containsExactly("/b", "/srv/long");
    assertThat(table.of("254:3", List.of("/dev/mapper/vg-b")).getLast().readOnly()).isTrue();
    assertThat(table.of("1:1", List.of("/dev/none"))).isEmpty();
  }

  /// XFS is grown by mount point, which must not be shadowed by another mount.
  @Test
  void shadowedMountsComeLast() throws InvalidJsonException {
    var table =
        MountTable.parse(
            """
            {"filesystems": [
              {"target":"/a", "source":"/dev/vg/a", "maj:min":"254:1", "fstype":"xfs", "options":"rw"},
              {"target":"/longer", "source":"/dev/vg/a", "maj:min":"254:1", "fstype":"xfs", "options":"rw"},
              {"target":"/a", "source":"/dev/vg/b", "maj:min":"254:2", "fstype":"xfs", "options":"rw"}]}
            """);
    assertThat(table.of("254:1", List.of()))
        .extracting(MountEntry::target)
        .containsExactly("/longer", "/a");
    assertThat(table.of("254:2", List.of())).extracting(MountEntry::target).containsExactly("/a");
  }

  @Test
  void aUserCannotImitateTheMountOfADevice() {
    var table =
        MountTable.parseMountInfo(
            """
            1 1 43:0 / /srv/db rw shared:1 - ext4 /dev/nbd0 rw
            2 1 0:50 / /a rw - fuse /dev/nbd0 rw
            """);

    assertThat(table.of("43:0", List.of("/dev/nbd0")))
        .singleElement()
        .matches(MountEntry::propagates);
  }
}
