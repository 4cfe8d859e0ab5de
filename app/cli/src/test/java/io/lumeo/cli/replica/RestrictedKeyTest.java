package io.lumeo.cli.replica;

import static io.lumeo.cli.replica.SitesFixture.MIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.cli.replica.SitesFixture.Site;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.testing.RecordSamples;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A sender with a restricted key, which may be compromised.
class RestrictedKeyTest {
  private static final List<VolumeRange> FIRST_MIB = List.of(new VolumeRange(0, MIB));

  @TempDir Path directory;
  private SitesFixture sites;
  private Site office;
  private Site nas;
  private String target;

  @BeforeEach
  void sendOneCopy() throws IOException {
    sites = new SitesFixture(directory);
    office = sites.site("office").withPool();
    nas = sites.site("nas").withPool();
    target = nas.allow("office", "--keep-daily 3");
    office.ok("volume create docs 1M");
    office.writeRandom("docs", 0, MIB);
    office.ok("snapshot create docs monday");
    office.ok("snapshot copy docs@monday " + target);
  }

  @AfterEach
  void disconnect() {
    sites.close();
  }

  @Test
  void allowingPrintsTheLineOfTheKey() throws IOException {
    var key = Files.writeString(directory.resolve("a.pub"), "\uFEFFssh-rsa AAAAB3Nz= a \"b\"\r\n");
    assertThat(nas.ok("replica allow shop " + key))
        .endsWith(
            "restrict,command=\"lumeo replica serve --sender shop --dir %s\" ssh-rsa AAAAB3Nz= shop\n"
                .formatted(nas.pool));
    Files.writeString(key, "ssh-rsa AAAAB3Nz= a\nssh-rsa AAAAB3Nx= b\n");
    assertThat(nas.fails("replica allow shop " + key)).contains("not one public key");
    assertThat(office.fails("volume list office@nas:/srv/other:")).contains("is for the pool in");
  }

  @Test
  void aRevokedSenderAddsNothing() {
    nas.ok("replica revoke office");
    assertThat(office.fails("snapshot copy docs " + target)).contains("does not list 'office'");
    assertThat(nas.ok("snapshot list docs")).contains("monday");
  }

  @Test
  void copiesFromFullAccessAreABaseOnceTheyAreAdopted() throws IOException {
    office.ok("volume create mail 1M");
    office.ok("snapshot create mail seed");
    office.ok("snapshot copy mail@seed " + nas.address());
    office.ok("snapshot create mail next");
    assertThat(office.fails("snapshot copy mail@next " + target)).contains("--adopt");
    nas.allow("office", "--adopt mail");
    assertThat(office.ok("snapshot copy mail@next " + target)).contains("incremental from seed");
  }

  @Test
  void aSenderSeesOnlyItsOwnCopies() throws IOException {
    nas.ok("volume create private 1M");
    var shop = sites.site("shop").withPool();
    shop.ok("volume create docs 1M");
    shop.ok("snapshot create docs sunday");
    shop.ok("snapshot copy docs@sunday " + nas.allow("shop", ""));

    assertThat(connect().inventory().volumes()).extracting(Volume::name).containsExactly("monday");
    sites.close();
    assertThat(nas.fails("replica promote docs")).contains("several volumes");
    assertThat(nas.ok("replica promote shop/docs")).contains("sunday");
  }

  @SeededTest(seeds = 3, nightly = 50)
  void noRequestChangesOrReadsWhatTheReceiverHas(Random random) throws IOException {
    nas.ok("volume create private 1M");
    nas.writeRandom("private", 0, MIB);
    nas.ok("snapshot create private own");
    var before = state();
    var uuids = new ArrayList<>(before.keySet());
    uuids.add(nas.inventory().pools().getFirst().uuid());

    var receiver = connect();
    for (var sample : RecordSamples.of(Change.class)) {
      for (var subject : uuids) {
        var other = uuids.get(random.nextInt(uuids.size()));
        assertThatThrownBy(() -> apply(receiver, aimedAt(sample, subject, other)))
            .as("%s of %s", sample, subject)
            .isInstanceOfAny(StorageException.class, InvalidJsonException.class);
      }
    }
    for (var uuid : uuids) {
      boolean writable = random.nextBoolean();
      assertThatThrownBy(
              () -> {
                try (var channel = receiver.data().open(uuid, FIRST_MIB, writable)) {
                  channel.read(0, 512);
                }
              })
          .isInstanceOf(StorageException.class);
      assertThatThrownBy(
              () -> {
                try (var channel = receiver.data().open(uuid, FIRST_MIB, writable)) {
                  channel.write(0, ByteBuffer.allocate(512));
                  channel.zero();
                }
              })
          .isInstanceOf(StorageException.class);
    }
    sites.close();
    assertThat(state()).isEqualTo(before);
  }

  @Test
  void aCopyCannotJoinAnotherVolumeOrBringSettings() throws IOException {
    nas.ok("volume create private 1M");
    var own = nas.find("private").uuid();
    var receiver = connect();
    assertThatThrownBy(() -> apply(receiver, begin(receiver, own, "x", sites.now())))
        .isInstanceOf(StorageException.Denied.class);

    var uuid = add(receiver, "fresh", "tagged", sites.now());
    sites.close();
    assertThat(nas.find(uuid).tags())
        .contains("lumeo.received=office", "lumeo.policy=from.office", VolumeTags.encrypted(4096))
        .noneMatch(tag -> tag.matches(".*(hold|shop|share).*"));
  }

  @Test
  void aCopyThatIsOpenForWritingCannotBeCompleted() throws IOException {
    var receiver = connect();
    var uuid = apply(receiver, begin(receiver, "fresh", "x", sites.now())).volumes().getFirst();
    try (var _ = receiver.data().open(uuid, FIRST_MIB, true)) {
      assertThatThrownBy(() -> apply(receiver, new Change.CompleteCopy(uuid)))
          .isInstanceOf(StorageException.Busy.class);
    }
  }

  @Test
  void aChecksumCoversWholeSectors() throws IOException {
    var data = connect().data();
    var copy = connect().inventory().volumes().getFirst().uuid();
    var sector = new VolumeRange(512, 512);

    for (var extents :
        List.of(
            List.of(new VolumeRange(0, 1)),
            List.of(new VolumeRange(1, 512)),
            List.of(sector, sector))) {
      assertThatThrownBy(() -> data.open(copy, extents, false).close())
          .isInstanceOf(StorageException.Denied.class);
    }
  }

  @Test
  void aCopyThatWasBegunBeforeTheNewestCannotBeCompleted() throws IOException {
    var receiver = connect();
    var early = apply(receiver, begin(receiver, "fresh", "x", sites.now())).volumes().getFirst();
    add(receiver, "fresh", "y", sites.now().plusSeconds(1));

    assertThatThrownBy(() -> apply(receiver, new Change.CompleteCopy(early)))
        .hasMessageContaining("accepts no older one");
  }

  @Test
  void aFloodOfCopiesDoesNotExpireEarlierOnes() throws IOException {
    var docs = office.find("docs").uuid();
    var content = office.read("docs@monday");
    var copied = nas.find("docs@monday").createdAt();
    var receiver = connect();
    for (int junk = 0; junk < 8; junk++) {
      add(receiver, docs, "junk" + junk, junk < 4 ? copied : sites.now());
    }
    assertThatThrownBy(() -> add(receiver, docs, "early", copied.minus(1, ChronoUnit.DAYS)))
        .hasMessageContaining("accepts no older one");
    assertThatThrownBy(() -> add(receiver, docs, "late", sites.now().plus(1, ChronoUnit.DAYS)))
        .hasMessageContaining("in the future");
    sites.close();

    sites.skippedNanos.addAndGet(Duration.ofMinutes(1).toNanos());
    nas.ok("snapshot prune --yes");
    assertThat(nas.ok("snapshot list docs")).contains("junk7").doesNotContain("junk1 ");
    assertThat(Arrays.mismatch(nas.read("docs@monday"), content)).isEqualTo(-1);
  }

  private StorageSystem connect() throws IOException {
    return office.context().open(target).host().system();
  }

  /// The content, name and tags of everything on the receiver, by UUID.
  private Map<String, String> state() throws IOException {
    var state = new HashMap<String, String>();
    for (var volume : nas.inventory().volumes()) {
      state.put(volume.uuid(), volume.name() + volume.tags() + Sha256.hex(nas.read(volume.uuid())));
    }
    return state;
  }

  /// Replaces the objects that a change names.
  private static Change aimedAt(Change sample, String subject, String other)
      throws InvalidJsonException {
    var fields = JsonRecordMapper.fields((Record) sample);
    fields.put(JsonRecordMapper.TYPE, sample.kind());
    List.of("volume", "source", "target", "pool", "group", "origin")
        .forEach(name -> fields.replace(name, subject));
    List.of("snapshot", "base").forEach(name -> fields.replace(name, other));
    return JsonRecordMapper.fromTree(fields, Change.class);
  }

  private static String add(StorageSystem receiver, String origin, String name, Instant takenAt)
      throws StorageException {
    var uuid = apply(receiver, begin(receiver, origin, name, takenAt)).volumes().getFirst();
    apply(receiver, new Change.CompleteCopy(uuid));
    return uuid;
  }

  private static Change begin(StorageSystem receiver, String origin, String name, Instant takenAt)
      throws StorageException {
    var tags =
        Set.of(
            VolumeTags.copiedFrom("shop", "docs"),
            VolumeTags.hold("me"),
            VolumeTags.encrypted(4096),
            "lumeo.received=shop",
            "lumeo.share-smb=on");
    var pool = receiver.inventory().pools().getFirst().uuid();
    return new Change.BeginCopy(
        pool, name, MIB, null, "source-" + name, origin, takenAt, new TreeSet<>(tags));
  }

  private static PlanOutcome apply(StorageSystem system, Change change) throws StorageException {
    return system.apply(system.plan(change), ProgressMonitor.none());
  }
}
