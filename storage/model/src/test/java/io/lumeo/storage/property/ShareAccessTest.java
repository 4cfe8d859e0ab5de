package io.lumeo.storage.property;

import static io.lumeo.storage.property.PropertyTable.SHARE_NFS;
import static io.lumeo.storage.property.PropertyTable.SHARE_SMB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException.InvalidArgument;
import java.util.List;
import org.junit.jupiter.api.Test;

class ShareAccessTest {
  @Test
  void listsSurviveInATag() throws InvalidArgument {
    var networks = "10.0.0.0/24,10.0.1.7:root,fd00::/64:ro,::1";
    var values =
        PropertyValues.of(SHARE_NFS, SHARE_NFS.read(networks))
            .with(SHARE_SMB, SHARE_SMB.read("alice+@staff:ro"));

    var tags = PropertyTags.encode(List.of(), values);

    assertThat(tags).allMatch(tag -> tag.matches("[A-Za-z0-9+_.:/=@-]+"));
    assertThat(PropertyTags.decode(tags).assignments())
        .containsExactly("share-nfs=" + networks, "share-smb=alice,@staff:ro");
    assertThat(PropertyTags.encode(tags, PropertyValues.of(SHARE_NFS, SHARE_NFS.read("off"))))
        .hasSize(1);
  }

  @Test
  void nfsTakesOnlyAddresses() {
    for (var text :
        List.of(
            "on",
            "*",
            "",
            "10.0.0.1,",
            "host.example",
            "10",
            "10.1",
            "010.0.0.1",
            "10.0.0.1.",
            "10.0.0.256",
            "10.0.0.0/33",
            "10.0.0.1(no_root_squash)",
            "10.0.0.1 *",
            "10.0.0.1,10.0.0.1:ro")) {
      assertThatThrownBy(() -> SHARE_NFS.read(text)).as(text).hasMessageContaining("10.0.0.0/24");
    }
  }

  @Test
  void smbTakesOnlyUsersAndGroups() {
    for (var text : List.of("", "%S", "a b", "a\nguest ok = yes", "on,bob", "off,bob", "a:root")) {
      assertThatThrownBy(() -> SHARE_SMB.read(text)).as(text).isInstanceOf(InvalidArgument.class);
    }
    assertThatThrownBy(() -> SHARE_SMB.read("a".repeat(231))).hasMessageContaining("230");
  }
}
