package io.lumeo.storage.naming;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.LegacyHolderTags;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Tests the tags from which Lumeo recovers its knowledge of volumes without any state.
class VolumeTagsTest {
  private static final Instant MONDAY = Instant.parse("2026-03-02T12:00:00Z");

  private static SortedSet<String> tags(String... each) {
    return new TreeSet<>(List.of(each));
  }

  @Test
  void listingsOmitInternalTags() {
    var copy = VolumeTags.copy("u-1");
    assertThat(
            VolumeTags.forDisplay(
                tags("web", VolumeTags.hold("anna"), copy, VolumeTags.origin("u-2"))))
        .containsExactly("web", "held by anna");
    assertThat(VolumeTags.describe(tags("web", copy))).hasToString("the tags web");
  }

  @Test
  void tagsRoundTrip() {
    var tags =
        tags(
            VolumeTags.origin("u-1"),
            VolumeTags.created(MONDAY),
            VolumeTags.trash("db"),
            VolumeTags.trashUntil(MONDAY),
            VolumeTags.keyFile("/etc/keys/a=b"));
    assertThat(VolumeTags.originIn(tags)).contains("u-1");
    assertThat(VolumeTags.keyFileIn(tags)).contains("/etc/keys/a=b");
    assertThat(VolumeTags.createdIn(tags)).contains(MONDAY);
    assertThat(VolumeTags.trashedNameIn(tags)).contains("db");
    assertThat(VolumeTags.trashedUntilIn(tags)).contains(MONDAY);
    assertThat(VolumeTags.trashedUntilIn(tags("lumeo.trash-until=soon"))).isEmpty();
    assertThat(VolumeTags.planIdIn(tags)).isEmpty();
  }

  @Test
  void policiesIgnoreOtherInstallations() {
    var tags = tags(VolumeTags.installation("3f2a"), "lumeo.policy=web", "mine");
    assertThat(VolumeTags.hasPolicy(tags)).isTrue();
    assertThat(VolumeTags.foreignInstallation("3f2a", tags)).isEmpty();
    assertThat(VolumeTags.scopedTo("3f2a", tags)).isEqualTo(tags);
    assertThat(VolumeTags.foreignInstallation("77b0", tags)).contains("3f2a");
    assertThat(VolumeTags.scopedTo("77b0", tags))
        .contains("lumeo.policy=web@3f2a", "mine")
        .hasSize(3);
    assertThat(VolumeTags.scopedTo("77b0", tags("lumeo.policy=web")))
        .as("made before installations had ids")
        .containsExactly("lumeo.policy=web");
  }

  @Test
  void rejectsReservedTagsAndRemovalOfHeldVolumes() {
    assertThatThrownBy(() -> VolumeTags.checkNotReserved(tags("a", VolumeTags.MANAGED)))
        .isInstanceOf(StorageException.Refused.class)
        .hasMessageContaining("the tag lumeo.managed is reserved by Lumeo");
    assertThatCode(() -> VolumeTags.checkForNewVolume(tags("a", VolumeTags.MANAGED)))
        .doesNotThrowAnyException();
    assertThat(VolumeTags.withoutReserved(tags("a", VolumeTags.CLONE, "lumeo.policy=web")))
        .containsExactlyInAnyOrder("a", "lumeo.policy=web");
    assertThatThrownBy(() -> VolumeTags.checkNotHeld("vg/s", tags("lumeo.hold=ada")))
        .isInstanceOf(StorageException.Refused.class)
        .hasMessageContaining("vg/s is held by ada");
  }

  @Test
  void anAttachmentCanBeSetButIsNotInherited() {
    var tags = tags("a", LegacyHolderTags.ATTACHED_TO + "node-1");

    assertThat(VolumeTags.attachedToIn(tags)).contains("node-1");
    assertThatCode(() -> VolumeTags.checkNotReserved(tags)).doesNotThrowAnyException();
    assertThat(VolumeTags.attachedToIn(VolumeTags.withInherited(tags("b"), tags))).isEmpty();
  }

  @Test
  void volumeCopiesPreserveOtherFields() {
    var volume =
        new Volume(
            "u-1",
            "db",
            "g-1",
            Volume.Kind.THIN,
            1 << 20,
            "/dev/vg/db",
            new SpaceUsage(1 << 20, 4096),
            null,
            MONDAY,
            tags("a"),
            true,
            false,
            false,
            null,
            HealthStatus.ok(),
            Set.of(StorageCapability.TRIM));
    var changed =
        volume.withTags(tags("b")).withUsage(new SpaceUsage(1 << 20, 8192), HealthStatus.ok());
    assertThat(changed.tags()).containsExactly("b");
    assertThat(changed.data()).isEqualTo(new SpaceUsage(1 << 20, 8192));
    assertThat(changed.withTags(volume.tags()).withUsage(volume.data(), volume.health()))
        .isEqualTo(volume);
  }

  @Test
  void encryptionIsInheritedAndShown() {
    var tags = VolumeTags.withInherited(tags("a"), tags(VolumeTags.encrypted(4096)));
    assertThat(VolumeTags.luksHeaderBytesIn(tags)).contains(4096);
    assertThat(VolumeTags.forDisplay(tags)).containsExactly("a", "encrypted");
  }
}
