package io.lumeo.cli.replica;

import static io.lumeo.cli.replica.SitesFixture.MIB;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.cli.replica.SitesFixture.Site;
import io.lumeo.storage.naming.ReplicaTags;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A pool on another machine as the source and the target of commands.
class RemotePoolCommandsTest {
  private static final int OVERHEAD_BYTES = 100 << 10;

  @TempDir Path directory;
  private SitesFixture sites;
  private Site office;
  private Site nas;

  @BeforeEach
  void createVolume() throws IOException {
    sites = new SitesFixture(directory);
    office = sites.site("office").withPool();
    nas = sites.site("nas").withPool();
    office.ok("volume create docs 64M");
    office.writeRandom("docs", MIB, 2 * MIB);
    office.ok("snapshot create docs monday");
  }

  @AfterEach
  void disconnect() {
    sites.close();
  }

  private String push(String snapshot) {
    sites.traffic.bytes.set(0);
    return office.ok("snapshot copy docs@%s %s".formatted(snapshot, nas.address()));
  }

  private void assertCopied(String snapshot) throws IOException {
    assertThat(Arrays.mismatch(nas.read(snapshot), office.read(snapshot))).isEqualTo(-1);
  }

  @Test
  void onlyChangesCrossTheLinkAndAreCompressed() throws IOException {
    assertThat(push("monday")).contains("2 MiB transferred, a full copy");
    assertThat(sites.traffic.bytes).hasValueBetween(2 * MIB, 2 * MIB + OVERHEAD_BYTES);

    office.write("docs", 8 * MIB, "the same line again\n".repeat(MIB / 2).getBytes(UTF_8));
    office.ok("snapshot create docs tuesday");
    assertThat(push("tuesday")).contains("10 MiB transferred, incremental from monday");
    assertThat(sites.traffic.bytes).hasValueLessThan(OVERHEAD_BYTES);
    assertCopied("docs@monday");
    assertCopied("docs@tuesday");
  }

  @Test
  void aPullContinuesWhereAPushHasEnded() throws IOException {
    push("monday");
    office.writeRandom("docs", 0, MIB);
    assertThat(nas.ok("snapshot copy %s:docs %s".formatted(office.address(), nas.pool)))
        .contains("1 MiB transferred, incremental from monday");
    assertCopied("docs@latest");
    assertThat(office.ok("snapshot verify --copies docs " + nas.address())).contains("2 compared");
  }

  @Test
  void theLatestOfCopiesWithOneDateIsTheLastOne() throws IOException {
    for (var name : List.of("c", "b", "a")) {
      office.ok("snapshot create docs " + name);
    }
    List.of("c", "b", "a").forEach(this::push);

    assertThat(nas.find("docs@latest").name()).isEqualTo("a");
  }

  @Test
  void otherCommandsTakeItsAddress() {
    nas.ok("volume create %s:new 1M".formatted(office.address()));
    assertThat(nas.ok("volume list %s:".formatted(office.address()))).contains("docs", "new");
    assertThat(nas.fails("volume delete %s:nwe".formatted(office.address()))).contains("new");
    assertThat(nas.ok("snapshot list ssh://%s%s:docs".formatted("office", office.pool)))
        .contains("monday");
  }

  @Test
  void aMissingPoolIsCreatedOnlyForTheFirstCopy() throws IOException {
    var spare = sites.site("spare");
    var copy = "snapshot copy docs@monday " + spare.address();
    assertThat(office.fails(copy + " --dry-run")).contains("create a pool in " + spare.address());
    assertThat(spare.pool).doesNotExist();
    assertThat(office.ok(copy)).contains("created a pool");

    Files.move(spare.pool, directory.resolve("unmounted"));
    assertThat(office.fails(copy))
        .contains("which earlier copies went to, is missing", "on that machine");
    assertThat(spare.pool).doesNotExist();
    assertThat(office.fails("snapshot copy docs@monday spare:~/pool")).contains("absolute path");
  }

  @Test
  void aBrokenLinkCostsLittle() throws IOException {
    office.writeRandom("docs", 8 * MIB, 46 * MIB);
    office.ok("snapshot create docs tuesday");
    sites.traffic.breaksAt.set(41 * MIB);
    assertThat(push("tuesday")).contains("trying to resume");
    assertThat(sites.traffic.bytes).hasValueBetween(48 * MIB, 56 * MIB);
    assertCopied("docs@tuesday");
  }

  @Test
  void theBandwidthLimitFollowsTheTimeOfDay() throws IOException {
    var now =
        LocalTime.ofInstant(sites.now(), ZoneId.systemDefault()).truncatedTo(ChronoUnit.MINUTES);
    var slowNow = "%s,64K %s,off".formatted(now.minusHours(1), now.plusHours(1));
    var outcome =
        office.run("snapshot", "copy", "docs@monday", nas.address(), "--bandwidth", slowNow);
    assertThat(outcome.exitCode()).as(outcome.text()).isZero();
    assertThat(Duration.ofNanos(sites.skippedNanos.get()))
        .isBetween(Duration.ofSeconds(31), Duration.ofSeconds(33));

    long later = sites.skippedNanos.addAndGet(Duration.ofHours(2).toNanos());
    office.writeRandom("docs", 0, MIB);
    outcome = office.run("snapshot", "copy", "docs", nas.address(), "--bandwidth", slowNow);
    assertThat(outcome.text()).contains("1 MiB transferred");
    assertThat(sites.skippedNanos).hasValue(later);
  }

  @Test
  void aPullIsLimitedToo() {
    nas.ok("snapshot copy %s:docs@monday %s --bandwidth 1M".formatted(office.address(), nas.pool));
    assertThat(Duration.ofNanos(sites.skippedNanos.get()))
        .isBetween(Duration.ofMillis(1800), Duration.ofMillis(2100));
    assertThat(office.fails("snapshot copy docs %s --bandwidth 1M".formatted(nas.pool)))
        .contains("a pool on another machine");
    assertThat(office.fails("snapshot copy docs %s --bandwidth 10".formatted(nas.address())))
        .contains("has no unit");
  }

  @Test
  void aVolumeMigratesToAnotherMachine() throws IOException {
    office.ok("migration start docs %s --bandwidth 1M".formatted(nas.address()));
    assertThat(Duration.ofNanos(sites.skippedNanos.get())).isGreaterThan(Duration.ofSeconds(1));
    office.writeRandom("docs", 5 * MIB, MIB);
    var content = office.read("docs");
    office.ok("migration finish docs");
    assertThat(Arrays.mismatch(nas.read("docs"), content)).isEqualTo(-1);
  }

  @Test
  void aPolicyGetsItsDestinationFromOneCommand() {
    office.ok("policy add docs --hourly");
    assertThat(
            office.ok(
                "replica add docs %s --bandwidth 5M --keep-daily 30".formatted(nas.address())))
        .contains("now replicates");
    assertThat(office.ok("policy show docs")).contains("nas: nothing yet");
    assertThat(office.ok("config show")).contains("bandwidth: '5M'", "daily: 30");
    assertThat(office.ok("snapshot copy docs@monday nas")).contains("a full copy");
    assertThat(sites.skippedNanos).hasPositiveValue();
    assertThat(office.fails("replica add docs nas")).contains("already replicates");

    office.ok("replica remove docs " + nas.address());
    assertThat(office.ok("policy show docs")).doesNotContain("nas:");
  }

  @Test
  void failingBackSendsOnlyTheChangesAndLosesNothing() throws IOException {
    push("monday");
    var uuid = office.find("docs").uuid();
    office.writeRandom("docs", 20 * MIB, MIB);
    var neverReplicated = office.read("docs");

    assertThat(nas.ok("replica promote docs")).contains("promoted from docs@monday");
    assertThat(nas.fails("replica promote docs")).contains("already promoted");
    assertThat(office.fails("snapshot copy docs " + nas.address())).contains("fail back");
    nas.writeRandom("docs", 30 * MIB, MIB);
    var content = nas.read("docs");

    var failBack = "replica failback docs " + office.address();
    assertThat(nas.fails(failBack)).contains("--yes");
    sites.traffic.bytes.set(0);
    var report = nas.ok(failBack + " --yes");
    assertThat(sites.traffic.bytes).hasValueBetween(MIB, MIB + OVERHEAD_BYTES);
    assertThat(office.find("docs").uuid()).isEqualTo(uuid);
    assertThat(Arrays.mismatch(office.read("docs"), content)).isEqualTo(-1);
    assertThat(report).contains("1 MiB transferred");
    assertThat(nas.fails(failBack + " --yes")).contains("failed back already");
    var safety = report.replaceAll("(?s).*in snapshot '([^']+)'.*", "$1");
    assertThat(Arrays.mismatch(office.read("docs@" + safety), neverReplicated)).isEqualTo(-1);
    assertThat(office.inventory().volumes())
        .noneMatch(volume -> VolumeTags.copySourceIn(volume.tags()).isPresent());

    office.ok("snapshot create docs friday");
    assertThat(push("friday")).contains("1 MiB transferred, incremental from monday");
    assertCopied("docs@friday");
    assertThat(nas.ok("replica list -o json")).contains("\"copies\" : 2", "\"promoted\" : null");
  }

  @Test
  void anInterruptedFailbackIsRepeatedUnderItsFirstName() throws IOException {
    push("monday");
    nas.ok("replica promote docs");
    nas.tag("docs", ReplicaTags.formerName("docs"));
    nas.ok("volume rename docs fenced");
    var rebuilt = sites.site("rebuilt");

    nas.ok("replica failback docs %s --yes".formatted(rebuilt.address()));

    assertThat(Arrays.mismatch(rebuilt.read("docs"), office.read("docs"))).isEqualTo(-1);
  }

  @Test
  void aNameOfTwoInterruptedFailbacksIsRefused() throws IOException {
    for (var name : List.of("first", "second")) {
      nas.ok("volume create %s 1M".formatted(name));
      nas.tag(name, ReplicaTags.promoted(name));
      nas.tag(name, ReplicaTags.formerName("docs"));
    }

    assertThat(nas.fails("replica failback docs %s --yes".formatted(office.address())))
        .contains("several volumes", "first", "second");
  }

  @Test
  void failingBackReportsTheWarningsOfItsCopy() throws IOException {
    push("monday");
    nas.ok("replica promote docs");
    nas.tag("docs", VolumeTags.sectorSize(4096));

    assertThat(nas.ok("replica failback docs %s --yes".formatted(office.address())))
        .contains("warning: the source has 4096-byte sectors");
  }

  @Test
  void failingBackRecreatesALostPool() throws IOException {
    push("monday");
    nas.ok("replica promote docs");
    var rebuilt = sites.site("rebuilt");
    assertThat(nas.ok("replica failback docs %s --yes".formatted(rebuilt.address())))
        .contains("recreated");
    assertThat(Arrays.mismatch(rebuilt.read("docs"), office.read("docs"))).isEqualTo(-1);
    assertThat(rebuilt.find("docs").uuid()).isEqualTo(office.find("docs").uuid());
  }

  @Test
  void failingBackWithoutACommonSnapshotKeepsTheOriginalUnderAnotherName() throws IOException {
    push("monday");
    var uuid = office.find("docs").uuid();
    nas.ok("replica promote docs");
    nas.writeRandom("docs", 0, MIB);
    var content = nas.read("docs");
    var hold = "pool-" + nas.inventory().pools().getFirst().uuid().substring(0, 8);
    office.ok("snapshot release docs@monday --by " + SnapshotCopyRun.holder(hold));
    office.ok("snapshot delete docs@monday --now --yes");
    // As an interrupted failback leaves it.
    office.tag("docs", ReplicaTags.formerName("docs"));
    office.ok("volume rename docs docs-replaced-20200101T000000Z");
    office.ok("volume create docs 1M");

    assertThat(nas.ok("replica failback docs %s --yes".formatted(office.address())))
        .contains("recreated");

    assertThat(Arrays.mismatch(office.read("docs"), content)).isEqualTo(-1);
    assertThat(office.find(uuid).name()).isEqualTo("docs-replaced-20200101T000000Z");
    assertThat(office.inventory().volumes())
        .filteredOn(volume -> volume.name().startsWith("docs-replaced-"))
        .hasSize(2);
  }

  @Test
  void aFailedFailbackLeavesThePromotedVolumeUsable() throws IOException {
    push("monday");
    nas.ok("replica promote docs");
    nas.writeRandom("docs", 0, 8 * MIB);
    var small = sites.site("small");
    small.ok("pool create --data-size 4M");
    assertThat(nas.fails("replica failback docs %s --yes".formatted(small.address())))
        .contains("more is needed");
    assertThat(nas.find("docs").isSnapshot()).isFalse();
    assertThat(office.fails("replica failback docs " + nas.address())).contains("not a promoted");
  }
}
