package io.lumeo.block.holder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.holder.VolumeHolder.Access;
import io.lumeo.block.holder.VolumeHolder.Guest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The cases that `HolderModelTest` does not generate.
class VolumeHoldersTest {
  @Test
  void aLifetimeEndsOnlyByProof(@TempDir Path directory) throws IOException {
    var process = new ProcessBuilder("cat").start();
    var alive = HolderLifetime.ofProcess(process.pid());
    var otherBoot = new HolderLifetime("other", alive.scope(), alive.pid(), alive.startTicks(), "");

    assertThat(alive.hasEnded(true)).isFalse();
    assertThat(new HolderLifetime(alive.boot(), alive.scope(), alive.pid(), 1, "").hasEnded(true))
        .as("a reused ID")
        .isTrue();
    assertThat(otherBoot.hasEnded(true)).isTrue();
    assertThat(otherBoot.hasEnded(false)).isFalse();

    process.destroyForcibly().onExit().join();
    assertThat(alive.hasEnded(true)).isTrue();
    assertThat(new HolderLifetime(alive.boot(), -1, alive.pid(), 0, "").hasEnded(true))
        .as("another namespace")
        .isFalse();
    assertThat(new HolderLifetime(alive.boot(), -1, 0, 0, directory + "/gone").hasEnded(true))
        .as("another file system")
        .isFalse();
  }

  @Test
  void aGuestKeepsItsEntryWhenTheContainerOfItsServerRestarts() throws IOException {
    var before = decodeGuest("1:GUEST:WRITER:local:old::::NONE:::boot:4026532001:0:0:");
    var after = decodeGuest("2:GUEST:WRITER:local:new::::NONE:::boot:4026532002:0:0:");
    var holders = VolumeHolders.NONE.open("v", before, Set.of());

    assertThat(holders.open("v", after, Set.of())).isEqualTo(holders);
    assertThat(holders.open("v", after, Set.of("1")).entries())
        .extracting(VolumeHolder::access)
        .containsExactly(Access.WRITER, Access.STANDBY);
    assertThat(holders.detach(_ -> true).blocking(after)).isPresent();
    assertThat(
            List.of(
                after.serialized().encode().replace("boot", "later"),
                after.serialized().encode().replace(":0:0:", ":7:9:"),
                after.serialized().encode().replace("local", "other")))
        .map(VolumeHoldersTest::decodeGuest)
        .noneMatch(before::hasSameOrigin);
  }

  @Test
  void neitherOfTwoIndistinguishableGuestsWritesOnceOneWasRefused() throws IOException {
    var both =
        VolumeHolders.NONE
            .open("v", guest("1"), Set.of())
            .open("v", guest("2"), Set.of("1"))
            .refuse(it -> it.id().equals("2"));

    assertThat(both.open("v", guest("3"), Set.of("2")))
        .as("the other is still connected")
        .isEqualTo(both);
    assertThat(both.open("v", guest("3"), Set.of()).entries())
        .extracting(VolumeHolder::access)
        .containsOnly(Access.READER);
  }

  @Test
  void aForcedDetachCoversTheNewConnectionOfAHalfOpenGuest() throws IOException {
    var both =
        VolumeHolders.NONE.open("v", guest("1"), Set.of()).open("v", guest("2"), Set.of("1"));

    assertThat(both.detach(it -> it.id().equals("1")).active()).isEmpty();
  }

  @Test
  void readersOfOneClientCannotFillTheRecord() throws IOException {
    var readers =
        new VolumeHolders(
            0, IntStream.range(0, 64).mapToObj(i -> attachment(i + ":m:ro:web@one")).toList());

    assertThatThrownBy(() -> readers.attach("v", attachment("x:m:ro:web@one")))
        .hasMessageContaining("64 of them");
    assertThat(readers.attach("v", attachment("x:m:ro:log@one")).entries()).hasSize(65);
  }

  @Test
  void theTagsOfRelease020LastAsLongAsTheirHolders() {
    var tags =
        List.of(
            "gold",
            "lumeo.attached-by=1:m:ro:web@one",
            "lumeo.attached-to=two",
            "lumeo.attachment=7");
    var holders = LegacyHolderTags.in(tags);

    assertThat(holders)
        .extracting(VolumeHolder::describe)
        .containsExactly("web@one (read-only)", "node@two");
    assertThat(LegacyHolderTags.retain(tags, holders)).containsExactlyElementsOf(tags);
    assertThat(LegacyHolderTags.retain(tags, List.of())).containsExactly("gold");
    assertThat(
            LegacyHolderTags.retain(
                List.of("lumeo.attached-to=none", "lumeo.attachment=7"), List.of()))
        .isEmpty();
    assertThat(LegacyHolderTags.retain(List.of("lumeo.attached-to=two"), List.of()))
        .as("set by hand")
        .hasSize(1);
  }

  private static VolumeHolder attachment(String text) {
    return LegacyHolderTags.parse(text).orElseThrow();
  }

  private static Guest guest(String id) {
    return new VolumeHolder.RemoteGuest(
        id,
        Access.WRITER,
        "web",
        "192.0.2.7",
        "",
        new TcpEndpoints("192.0.2.1", 10809, 40000),
        HolderRequest.NONE);
  }

  private static Guest decodeGuest(String text) {
    return (Guest) SerializedHolder.decode(text).resolve();
  }
}
