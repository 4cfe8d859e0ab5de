package io.lumeo.compatibility.lvm;

import static io.lumeo.compatibility.lvm.LvmGuest.MIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Durations.ONE_SECOND;

import io.lumeo.compatibility.AcceleratedClock;
import io.lumeo.compatibility.HostShell;
import io.lumeo.compatibility.RecordingWebhook;
import io.lumeo.forecasts.MetricsPoll;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.server.ServedHost;
import io.lumeo.state.StateDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/// Tests the agent on a host whose pools, snapshot stores, file systems and volume groups fill up,
/// with writers on ext4 and XFS. The agent must alert in time and extend as its rules allow.
///
/// The agent's clock runs faster than the guest's, to shorten its waits. Fill rates follow the
/// guest's pace, regardless of machine load.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("agent")
@Tag("changes")
@Tag("forecasts")
@Tag("state")
class AgentOnLvmIT {
  private static final int SPEED = 4;
  private static final long POOL_MAXIMUM = 240 * MIB;
  private static final JsonMapper MAPPER = JsonMapper.builder().build();

  @TempDir static Path directory;

  private LvmGuest guest;
  private RecordingWebhook alerts;
  private HostShell shell;
  private ServedHost agent;

  @BeforeAll
  void startTheAgent() throws IOException {
    guest = LvmGuest.boot(directory, 704, 101, 41, 40);
    alerts = RecordingWebhook.open();
    prepare();
    Files.writeString(directory.resolve("lumeo.yaml"), configuration());
    rememberTheLastDays();
    shell = new HostShell(guest.rig, directory, new AcceleratedClock(SPEED));
    shell.run("lumeo pool create --data-size 256MiB --dir " + elsewhere(), "another pool");
    agent = new ServedHost(directory.resolve("lumeo.yaml"), shell.processEnvironment());
  }

  /// Returns a native pool that stands in for another machine.
  private static Path elsewhere() {
    return directory.resolve("elsewhere");
  }

  /// Extents of 1 MiB allow 2 MiB of metadata, which fills quickly.
  private void prepare() {
    guest.shell(
        """
        mkdir -p /dev/disk/by-id /run/lvm-system/profile
        ln -s %3$s /dev/disk/by-id/spare-blank
        ln -s %4$s /dev/disk/by-id/spare-used
        mkfs.ext4 -q %4$s
        vgremove -q vg
        vgcreate -q -s 1m vg %1$s
        vgcreate -q -s 1m files %2$s
        lvcreate -q -T -L 160M --poolmetadatasize 2M -V 200M -n thin vg/pool
        lvcreate -q -V 304M -T vg/pool -n thinx
        lvcreate -q -T -L 80M --poolmetadatasize 2M -V 40M -n home vg/homes
        mkfs.ext4 -q /dev/vg/thin
        mkfs.xfs -q /dev/vg/thinx
        mkfs.ext4 -q /dev/vg/home
        mkdir /mnt/thin /mnt/thinx /mnt/plain /mnt/data /mnt/home
        mount /dev/vg/home /mnt/home
        echo here >/mnt/home/sentinel
        """,
        guest.rig.disk(0), guest.rig.disk(1), guest.rig.disk(2), guest.rig.disk(3));
    guest.startWriting("home");
  }

  private String configuration() {
    return """
    state: %1$s/state
    audit: {file: %1$s/audit.jsonl}
    hosts:
      - {name: guest, kind: lvm}
      - {name: elsewhere, kind: pool, directory: %5$s}
    monitors: {pollInterval: 12s, maxPollInterval: 24s}
    policies:
      - id: often
        volumes: [{pool: homes, name: home}]
        schedule: '%3$s * * * *'
        retention: {last: 1, daily: 0, weekly: 0, monthly: 0, minKeep: 1}
        verification: {schedule: '%4$s * * * *', sentinels: [/sentinel]}
        copies: [{to: elsewhere, retention: {last: 1, daily: 0, weekly: 0, monthly: 0, minKeep: 1}}]
    growth:
      - name: pools
        pool: vg/pool
        threshold: 60%%
        step: 20%%
        maximum: 240MiB
        coolDown: 1m
        leadTime: 2m
        reserve: 20MiB
        metadata: {threshold: 50%%, step: 50%%, maximum: 3MiB}
      - {name: own, pool: vg/own, threshold: 70%%, step: 20%%}
      - {name: left, pool: vg/left, mode: delegate, threshold: 70%%, step: 20%%}
      - name: stores
        store: vg/kept
        threshold: 70%%
        step: 50%%
        coolDown: 30s
        leadTime: 1m
        reserve: 20MiB
      - name: files
        volume: files/data
        threshold: 80%%
        step: 40MiB
        coolDown: 30s
        leadTime: 1m
        reserve: 20MiB
        spareDevices: [/dev/disk/by-id/spare-used, /dev/disk/by-id/spare-blank]
    trim:
      - {name: back, volumes: [{name: thin}], schedule: '@yearly'}
    alerts:
      channels: [team]
      rules:
        pool-full-soon: {for: 1s}
        pool-metadata-full: {warning: 35%%}
        latency-high: {enabled: false}
        iops-dropped: {enabled: false}
    channels:
      - {name: team, kind: webhook, url: '%2$s', allowPrivate: true}
    """
        .formatted(
            directory,
            alerts.address(),
            minutes(2, 4, 6, 14, 29, 44),
            minutes(7, 22, 37, 52),
            elsewhere());
  }

  /// Returns a schedule's minute field for the given offsets from now.
  private static String minutes(int... ahead) {
    int now = LocalTime.now(ZoneOffset.UTC).getMinute();
    return Arrays.stream(ahead)
        .mapToObj(minutes -> String.valueOf((now + minutes) % 60))
        .collect(Collectors.joining(","));
  }

  /// Records two days of pool growth at 30 MiB a day.
  private void rememberTheLastDays() throws IOException {
    var state = Files.createDirectories(directory.resolve("state"));
    try (var database = StateDatabase.open(state.resolve("state.db"))) {
      var samples = TimeSeriesStore.open(database);
      var key = new SeriesKey("guest", guest.uuid("pool"), SeriesMetric.DATA_USED);
      var used = status("pool").usedBytes();
      var now = Instant.now();
      var polls = new ArrayList<MetricsPoll>();
      for (var hours = 48; hours > 0; hours--) {
        polls.add(
            new MetricsPoll(
                now.minus(Duration.ofHours(hours)), Map.of(key, used - hours * 30.0 * MIB / 24)));
      }
      samples.addAll(polls);
      samples.flush();
      samples.rollUp(now);
    }
  }

  /// A pool's data usage as reported by the kernel.
  private record Status(String line, long usedBytes, long sizeBytes) {
    private static final long CHUNK_BYTES = 64 << 10;

    static Status of(String line) {
      var data = line.split(" ", -1)[5].split("/", -1);
      return new Status(
          line, Long.parseLong(data[0]) * CHUNK_BYTES, Long.parseLong(data[1]) * CHUNK_BYTES);
    }

    boolean isWritable() {
      return line.contains(" rw ");
    }
  }

  private Status status(String pool) {
    return Status.of(guest.output("dmsetup status --noflush vg-%s-tpool", pool));
  }

  /// Waits until a condition of the guest's shell holds.
  @SuppressWarnings("AnnotateFormatMethod") // the conditions come only from tests
  private void await(String condition, Object... words) {
    var script =
        "for i in $(seq 20); do if %s; then exit 0; fi; sleep 0.5; done; exit 1"
            .formatted(condition.formatted(words));
    var end = System.nanoTime() + RecordingWebhook.TIMEOUT.toNanos();
    while (guest.rig.shell(script).exit() != 0) {
      assertThat(System.nanoTime()).as("timed out: %s%n%s", script, alerts).isLessThan(end);
    }
  }

  /// Runs a script in the guest, however long it takes.
  @SuppressWarnings("AnnotateFormatMethod") // the scripts come only from tests
  private void run(String script, Object... words) {
    guest.shell(
        "rm -f /run/over; (set -e%n%s%ntouch /run/over) >/run/out 2>&1 &", script.formatted(words));
    await("[ -e /run/over ]");
  }

  /// Returns the reasons of the matching audit records, newest first.
  private List<String> reasons(String verb, String uuid, String result) {
    return reasons("--verb %s --target %s".formatted(verb, uuid), result);
  }

  private List<String> reasons(String filter, String result) {
    var list = shell.run("lumeo audit list --limit 500 --output json " + filter, "the record");
    return StreamSupport.stream(MAPPER.readTree(list).required("items").spliterator(), false)
        .filter(record -> record.required("result").stringValue().equals(result))
        .map(record -> record.required("reason").stringValue())
        .toList();
  }

  /// Waits for a matching record, because a change is visible on the host before it is audited.
  private List<String> awaitDone(String verb, String uuid) {
    return awaitDone("--verb %s --target %s".formatted(verb, uuid));
  }

  private List<String> awaitDone(String filter) {
    try {
      return Awaitility.await(filter)
          .atMost(RecordingWebhook.TIMEOUT)
          .pollInterval(ONE_SECOND)
          .until(() -> reasons(filter, "done"), done -> !done.isEmpty());
    } catch (ConditionTimeoutException late) {
      var others = shell.run("lumeo audit list --limit 50 " + filter, "the record");
      throw new AssertionError("nothing was done, but:\n" + others, late);
    }
  }

  @Test
  void burstIsReportedWithItsTimeAndPoolIsExtendedInTime() throws InterruptedException {
    // Before the burst, whose alert inhibits this one.
    assertThat(alerts.await("PoolFullSoon", "vg/pool").toString())
        .contains("may be full in 5 d", "Expected at 20");
    guest.mount("thin");
    guest.mount("thinx");
    guest.startWriting("thin");
    guest.startWriting("thinx");
    // The burst lasts for several polls, however fast the guest is. And however slow the agent is,
    // the last 256 chunks are left until it has extended the pool, which it must do before that.
    run(
        """
        has_room() {
          status=$(dmsetup status --noflush vg-pool-tpool)
          echo "$status" >>/run/seen
          set -- $status
          [ $((${6#*/} - ${6%%/*})) -gt 256 ]
        }
        for i in $(seq 80); do
          dd if=/dev/urandom of=/mnt/thin/burst bs=1M count=1 seek=$i conv=notrunc,fsync
          until sleep 0.4 && has_room; do :; done
        done
        """);

    assertThat(alerts.await("PoolFillingFast", "vg/pool").title())
        .containsPattern("will be full in [0-9]+ (s|min)");
    assertThat(alerts.await("ExtensionFailed", "vg/pool data").meaning())
        .contains("is at its maximum of 240 MiB; raise its maximum");
    assertThat(guest.output("cat /run/seen").lines().map(Status::of))
        .allMatch(seen -> seen.isWritable() && seen.sizeBytes() <= POOL_MAXIMUM)
        .anyMatch(seen -> seen.sizeBytes() == 160 * MIB);
    assertThat(guest.output("dmesg")).doesNotContain("out-of-data-space");
    assertThat(guest.mib("pool")).isEqualTo(240);
    awaitDone("grow.pool-data", guest.uuid("pool"));
    assertThat(reasons("grow.pool-data", guest.uuid("pool"), "refused").getFirst())
        .contains("is at its maximum");

    // A poll during the fill may extend the metadata early. 290 blocks exceed the alert threshold
    // at the maximum size too, so the alert fires in either case.
    guest.fillMetadata("pool", 290);
    alerts.await("PoolMetadataFull", "vg/pool");
    await("dmsetup status vg-pool-tpool | grep '/768 '");
    assertThat(awaitDone("grow.pool-metadata", guest.uuid("pool"))).hasSize(1);
    assertThat(guest.mib("pool_tmeta")).isEqualTo(3);
    assertThat(guest.mib("lvol0_pmspare")).isEqualTo(3);
    assertThat(status("pool").isWritable()).isTrue();
    guest.expectWritten("thin", "thinx");

    guest.shell("rm /mnt/thin/burst; sync -f /mnt/thin");
    var before = status("pool").usedBytes();
    assertThat(shell.run("lumeo volume trim --schedule back", "trim")).contains("vg/thin");
    assertThat(status("pool").usedBytes()).isLessThan(before - 60 * MIB);
    guest.shell("umount /mnt/thin /mnt/thinx");
  }

  @Test
  void overflowIsReportedBeforeAndAfterAndStoreWithRuleIsExtended() throws InterruptedException {
    // Lazy initialization would write MiB at a time of the kernel's choosing, and fill both stores.
    guest.shell(
        """
        lvcreate -q -y -L 40M -n plain vg
        mkfs.ext4 -q -E lazy_itable_init=0,lazy_journal_init=0 /dev/vg/plain
        mount /dev/vg/plain /mnt/plain
        lvcreate -q -s -L 16M -n lost vg/plain
        lvcreate -q -s -L 16M -n kept vg/plain
        """);
    guest.startWriting("plain");
    // Fill to 80% of the 32768 sectors.
    run(
        """
        i=0
        until dmsetup status vg-lost | grep -E ' (2[6-9]|3.).../|Invalid'; do
          dd if=/dev/urandom of=/mnt/plain/burst bs=256k count=1 seek=$i conv=notrunc,fsync
          i=$((i + 1))
        done
        """);
    alerts.await("Snapshot(Full|StoreFillingFast)", "vg/lost on");
    await("! dmsetup status vg-kept | grep '/32768 '");
    assertThat(guest.output("dmsetup status vg-kept")).as("extended").doesNotContain("Invalid");
    run(
        """
        until dmsetup status vg-lost | grep Invalid; do
          dd if=/dev/urandom of=/mnt/plain/more bs=1M count=1 oflag=append conv=notrunc,fsync
        done
        """);
    assertThat(alerts.await("SnapshotInvalid", "vg/lost on").next())
        .anyMatch(step -> step.startsWith("Lumeo did not create vg/lost"));
    assertThat(guest.output("dmsetup status vg-kept")).doesNotContain("Invalid");
    awaitDone("grow.snapshot-store", guest.uuid("kept"));
    assertThat(reasons("grow.snapshot-store", guest.uuid("lost"), "done")).isEmpty();
    guest.expectWritten("plain");
    guest.shell("umount /mnt/plain");
  }

  @Test
  void aFullGroupTakesABlankSpareAndNoneThatHoldsSomething() throws InterruptedException {
    guest.shell(
        """
        lvcreate -q -y -L 80M -n data files
        mkfs.ext4 -q /dev/files/data
        mount /dev/files/data /mnt/data
        fallocate -l 60M /mnt/data/much
        """);
    guest.startWriting("data");
    await("[ $(df -m --output=size /mnt/data | tail -1) -gt 100 ]");
    var data = guest.output("lvs --noheadings -o lv_uuid files/data");
    assertThat(guest.output("pvs --noheadings -o pv_name,vg_name"))
        .containsPattern(guest.rig.disk(2) + " +files")
        .doesNotContain(guest.rig.disk(3));
    assertThat(awaitDone("grow.file-system", data)).anyMatch(why -> why.contains("extended with"));

    guest.shell("fallocate -l 30M /mnt/data/more");
    assertThat(alerts.await("ExtensionFailed", "files/data on").meaning())
        .containsPattern("add a device of at least \\d+ MiB to the volume group")
        .contains("spare-used: " + guest.rig.disk(3) + " contains a signature: ext4");
    assertThat(guest.output("vgs --noheadings --units m --nosuffix -o vg_free files"))
        .as("the reserve")
        .isEqualTo("20.00");
    assertThat(guest.output("pvs --noheadings -o pv_name")).doesNotContain(guest.rig.disk(3));
    guest.expectWritten("data");
    guest.shell("umount /mnt/data");
  }

  /// The last snapshot is retained on both systems and verified while its origin is written. Work
  /// that the other tests wait for continues meanwhile. If replication still holds the older
  /// snapshots during the first three runs, a later run deletes them.
  @Test
  @Order(Integer.MAX_VALUE)
  void policyCreatesRetainsAndVerifiesSnapshots() {
    assertThat(awaitDone("--verb snapshot.verify").getFirst()).contains("can be read");
    awaitDone("--verb snapshot.copy");
    awaitDone("--verb snapshot.delete");
    assertThat(reasons("--verb snapshot.create", "done")).hasSizeGreaterThan(1);
    var snapshots =
        guest
            .output("lvs --noheadings -o lv_name -S 'lv_tags={\"lumeo.policy=often\"}' vg")
            .lines()
            .map(String::strip)
            .collect(Collectors.partitioningBy(name -> name.startsWith("home-often-")));
    assertThat(snapshots.get(true)).isNotEmpty();
    // Replication runs beside retention, so it may still hold any of the older snapshots.
    assertThat(snapshots.get(false))
        .allMatch(gone -> gone.startsWith("lumeo-trash-"))
        .allMatch(gone ->
            gone.substring(gone.indexOf("home-")).compareTo(snapshots.get(true).getLast()) < 0);
    guest.expectWritten("home");
  }

  @Test
  void removedObjectIsRestoredFromTrash() {
    guest.shell(
        "lvcreate -q -y --addtag lumeo.managed -L 8M -n regret vg; echo kept >/dev/vg/regret");
    shell.run(
        "lumeo volume delete vg/regret --yes --wait 1m", "trash"); // the agent inspects it too
    assertThat(guest.output("lvs --noheadings -o lv_name vg")).doesNotContain(" regret");
    shell.run("lumeo trash restore vg/regret", "trash");
    assertThat(guest.output("head -n 1 /dev/vg/regret")).isEqualTo("kept");
  }

  @Test
  void storageExtendedByDmeventdIsSkipped() throws InterruptedException {
    guest.rig.enableDmeventd();
    guest.shell(
        """
        dmeventd -d >/run/dmeventd 2>&1 &
        lvcreate -q -T -L 48M -V 200M -n inown vg/own
        lvcreate -q -T -L 48M -V 200M -n inleft vg/left
        """);
    assertThat(awaitDone("grow.delegate", guest.uuid("left")))
        .as("the agent tells LVM itself")
        .anyMatch(why -> why.contains("extends it by 20 % when it is 70 % full"));
    // With the configuration, the command would edit the rule of this pool instead.
    shell.run("lumeo pool set vg/own auto-extend=at:70%,step:20% --config none", "autoextend");
    run(
        """
        dd if=/dev/urandom of=/dev/vg/inown bs=1M count=36 conv=fsync
        dd if=/dev/urandom of=/dev/vg/inleft bs=1M count=36 conv=fsync
        """);
    assertThat(alerts.await("ExtensionFailed", "vg/own data").meaning())
        .contains("by the storage system at 70 % and would be extended twice");
    for (var pool : List.of("own", "left")) {
      await("dmsetup status vg-%s-tpool | grep '/928 '", pool);
      assertThat(guest.mib(pool)).as("one step, by dmeventd").isEqualTo(58);
      assertThat(reasons("begin.", guest.uuid(pool), "done"))
          .noneMatch(reason -> reason.contains("data is"));
    }
    assertThat(reasons("grow.pool-data", guest.uuid("own"), "refused").getFirst())
        .contains("would be extended twice");
    assertThat(reasons("grow.pool-data", guest.uuid("left"), "refused")).isEmpty();
  }

  @AfterAll
  void theRecordOfItAllIsIntact() throws IOException {
    try (var _ = guest;
        var _ = alerts) {
      agent.close();
      assertThat(shell.run("lumeo snapshot list --dir " + elsewhere(), "copies"))
          .contains("home-often-");
      assertThat(shell.run("lumeo audit verify", "the record")).contains("are intact");
    }
  }
}
