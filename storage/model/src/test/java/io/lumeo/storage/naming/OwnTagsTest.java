package io.lumeo.storage.naming;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.storage.Capability;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Usage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.Health;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Tests the tags from which Lumeo recovers its knowledge of volumes without any state.
class OwnTagsTest {
  private static final Instant MONDAY = Instant.parse("2026-03-02T12:00:00Z");

  private static SortedSet<String> tags(String... each) {
    return new TreeSet<>(List.of(each));
  }

  @Test
  void listsLeaveOutWhatOnlyProgramsRead() {
    var copy = OwnTags.copy("u-1");
    assertThat(OwnTags.forPeople(tags("web", OwnTags.hold("anna"), copy, OwnTags.origin("u-2"))))
        .containsExactly("web", "held by anna");
    assertThat(OwnTags.inWords(tags("web", copy))).isEqualTo("the tags web");
  }

  @Test
  void whatIsWrittenIsReadAgain() {
    var tags =
        tags(
            OwnTags.origin("u-1"),
            OwnTags.created(MONDAY),
            OwnTags.trash("db"),
            OwnTags.trashUntil(MONDAY),
            OwnTags.keyFile("/etc/keys/a=b"));
    assertThat(OwnTags.originIn(tags)).contains("u-1");
    assertThat(OwnTags.keyFileIn(tags)).contains("/etc/keys/a=b");
    assertThat(OwnTags.createdIn(tags)).contains(MONDAY);
    assertThat(OwnTags.trashedNameIn(tags)).contains("db");
    assertThat(OwnTags.trashedUntilIn(tags)).contains(MONDAY);
    assertThat(OwnTags.trashedUntilIn(tags("lumeo.trash-until=soon"))).isEmpty();
    assertThat(OwnTags.runIn(tags)).isEmpty();
  }

  @Test
  void whatAnotherInstallationMadeIsNoPolicysOfThisOne() {
    var tags = tags(OwnTags.installation("3f2a"), "lumeo.policy=web", "mine");
    assertThat(OwnTags.isOfPolicy(tags)).isTrue();
    assertThat(OwnTags.otherThan("3f2a", tags)).isEmpty();
    assertThat(OwnTags.seenBy("3f2a", tags)).isEqualTo(tags);
    assertThat(OwnTags.otherThan("77b0", tags)).contains("3f2a");
    assertThat(OwnTags.seenBy("77b0", tags)).contains("lumeo.policy=web@3f2a", "mine").hasSize(3);
    assertThat(OwnTags.seenBy("77b0", tags("lumeo.policy=web")))
        .as("made before installations had ids")
        .containsExactly("lumeo.policy=web");
  }

  @Test
  void nobodySetsOrTakesTheseByHandNorRemovesWhatIsHeld() {
    assertThatThrownBy(() -> OwnTags.checkNotReserved(tags("a", OwnTags.MANAGED)))
        .isInstanceOf(StorageFailure.Refused.class)
        .hasMessageContaining("the tag lumeo.managed is reserved by Lumeo");
    assertThatCode(() -> OwnTags.checkOfNew(tags("a", OwnTags.MANAGED))).doesNotThrowAnyException();
    assertThat(OwnTags.without(tags("a", OwnTags.CLONE, "lumeo.policy=web")))
        .containsExactlyInAnyOrder("a", "lumeo.policy=web");
    assertThatThrownBy(() -> OwnTags.checkNotHeld("vg/s", tags("lumeo.hold=ada")))
        .isInstanceOf(StorageFailure.Refused.class)
        .hasMessageContaining("vg/s is held by ada");
  }

  @Test
  void aVolumeWithOneThingChangedIsTheSameOtherwise() {
    var volume =
        new Volume(
            "u-1",
            "db",
            "g-1",
            Volume.Kind.THIN,
            1 << 20,
            "/dev/vg/db",
            new Usage(1 << 20, 4096),
            null,
            MONDAY,
            tags("a"),
            true,
            false,
            false,
            null,
            Health.ok(),
            Set.of(Capability.TRIM));
    var changed = volume.withTags(tags("b")).withUsage(new Usage(1 << 20, 8192), Health.ok());
    assertThat(changed.tags()).containsExactly("b");
    assertThat(changed.data()).isEqualTo(new Usage(1 << 20, 8192));
    assertThat(changed.withTags(volume.tags()).withUsage(volume.data(), volume.health()))
        .isEqualTo(volume);
  }
}
