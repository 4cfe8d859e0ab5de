package io.lumeo.cluster.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;
import static org.assertj.core.api.Assertions.tuple;

import io.lumeo.cluster.protocol.AdminRequest.Volumes;
import io.lumeo.cluster.protocol.Attention;
import io.lumeo.cluster.protocol.ClusterStatus;
import io.lumeo.cluster.protocol.DatanodeStatus;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.Software;
import io.lumeo.cluster.protocol.Timings;
import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.cluster.protocol.VolumeInfo;
import io.lumeo.storage.Advice;
import io.lumeo.storage.Advisor;
import io.lumeo.storage.Change;
import io.lumeo.storage.Health;
import io.lumeo.storage.Plan;
import io.lumeo.storage.SnapshotSpace;
import io.lumeo.storage.Symptom;
import io.lumeo.storage.Trouble;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The lines are written out as masters of protocol 1.1 send them, which must still be understood.
class ClusterTroublesTest {
  private static final ClusterStatus.Space SPACE = new ClusterStatus.Space(100, 0, 0, 0, 0, 0, 0);
  private static final String POOL = ClusterInventory.POOL;
  private static final String DOWN = "datanode d1 is down; start it, or remove it";
  private static final String KEPT_OUT =
      "datanode d1 has missed the restore, and may hold newer data than the cluster; restore again while it runs, or discard what it holds";
  private static final String OVERDUE =
      "datanode d1 has been in maintenance for more than 24 h, and is not replaced meanwhile; end that with: lumeo cluster maintenance d1 --stop";
  private static final String UNHEARD =
      "the heartbeats of datanode d1 do not reach master m; check the node and the network between them";
  private static final String CONFLICT = "d1 runs 3.0 (protocol 1.3): they do not run together";
  private static final String NOT_HEALED = "2 extents cannot be healed now: no room";

  private final List<ClusterStatus.Version> versions = new ArrayList<>();
  private final List<ClusterStatus.Copy> copies = new ArrayList<>();
  private NodeMode mode = NodeMode.IN_SERVICE;
  private ClusterStatus.Space nodeSpace = SPACE;
  private boolean isUp = true;
  private boolean isStale;
  private int degraded;
  private Map<String, String> silences = Map.of();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "disk-nearly-full "
            + POOL
            + "|disk a of datanode d1 is more than 90 % full; delete snapshots, rebalance, or add a disk or a datanode",
        "data-unavailable "
            + POOL
            + "|1 extent left open by a gateway cannot be recovered, so no gateway can serve db; start a datanode with a replica, or see: lumeo cluster salvage --help",
        "replicas-crowded "
            + POOL
            + "|3 extents would lose two replicas with one zone or host; they are spread again as soon as a datanode elsewhere is up and has room",
        "coding-stalled " + POOL + "|3 extents of files cannot be erasure-coded now: add a machine",
        "restore-unfinished d1|" + KEPT_OUT,
        "restore-unfinished "
            + POOL
            + "|a restore has found 2 extents that belong to no volume; lumeo cluster restore lists them",
        "restore-unfinished "
            + POOL
            + "|a restore keeps 2 segments that may have files newer than its backup; lumeo cluster recover-files gets them back",
        "node-down d1|" + CONFLICT,
        "node-down d1|" + UNHEARD,
        "flag-left-set d1|" + OVERDUE,
        "note cluster-attention d1|datanode d1 is decommissioned; stop it and remove it",
        "note cluster-attention "
            + POOL
            + "|a backup of the data is being taken; what is deleted is freed when it has ended",
        "note cluster-attention " + POOL + "|" + NOT_HEALED,
        "cluster-attention " + POOL + "|what only a later version knows; see to it"
      })
  void whatTheMastersCallToAttentionIsATrouble(String trouble, String line) {
    assertThat(found(line)).containsExactly(trouble);
    assertThat(line).startsWith(findings(line).getFirst().detail());
  }

  @Test
  void aDatanodeThatIsDownIsOneTroubleHoweverOftenItIsMentioned() {
    isUp = false;

    assertThat(found(DOWN, UNHEARD, OVERDUE)).containsExactly("node-down d1");
  }

  @Test
  void soIsOneWhoseHeartbeatsDoNotArrive() {
    silences = Map.of("d1", "check the firewall");

    assertThat(found(UNHEARD)).containsExactly("node-down d1");
  }

  @Test
  void nobodyIsToldToStartANodeThatTheMastersRefuse() {
    isUp = false;

    assertThat(found(DOWN, KEPT_OUT)).containsExactly("restore-unfinished d1");
    assertThat(findings(CONFLICT, DOWN))
        .extracting(ClusterTroubles.Problem::detail)
        .containsExactly(CONFLICT);
  }

  @Test
  void whatCannotBeRepairedIsToldOnceAndAlsoWhileOtherExtentsAreCopied() {
    degraded = 3;
    assertThat(found(NOT_HEALED)).containsExactly("replicas-missing " + POOL);

    copies.add(new ClusterStatus.Copy(1, "d1", "repair", 0, 1));
    assertThat(found(NOT_HEALED)).containsExactly("replicas-missing " + POOL);
  }

  @Test
  void aRepairInProgressIsAWarningExceptDuringMaintenance() {
    degraded = 3;
    copies.add(new ClusterStatus.Copy(1, "d1", "repair", 0, 1));
    assertThat(found()).containsExactly("cluster-attention " + POOL);

    mode = NodeMode.MAINTENANCE;
    assertThat(found()).containsExactly("note cluster-attention " + POOL);
  }

  @Test
  void aClusterWithoutUsableSpaceIsNotOk() {
    nodeSpace = new ClusterStatus.Space(100, 80, 80, 0, 0, 0, 20);

    assertThat(ClusterTroubles.of(status()).health().isOk()).isFalse();
    assertThat(found()).containsExactly("disk-nearly-full " + POOL);
  }

  @Test
  void aLeaderThatServesNothingIsCritical() {
    assertThat(found(Attention.ROLLED_BACK.line("d1")))
        .containsExactly("masters-rolled-back " + POOL);
    assertThat(ClusterTroubles.of(status(Attention.ROLLED_BACK.line("d1"))).health().state())
        .isEqualTo(Health.State.FAILED);
    assertThat(found(Attention.HISTORY_UNCONFIRMED.line("d1")))
        .containsExactly("data-unavailable " + POOL);
  }

  @Test
  void withoutAMajorityNothingElseIsBelieved() {
    isStale = true;

    assertThat(found(KEPT_OUT)).containsExactly("no-majority " + POOL);
  }

  @Test
  void fullDisksAreASymptomOfThePool() {
    var status = status(Attention.DISK_FULL.line("a", "d1", 90));
    var inventory =
        new ClusterInventory(status).of("c", new Volumes(List.of(), 1, false), Instant.EPOCH);
    var advisor = new Advisor(inventory, _ -> fail("nothing is planned"), List.of());

    assertThat(ClusterTroubles.of(status).symptoms(advisor, silences))
        .extracting(Symptom::trouble, Symptom::subject)
        .containsExactly(tuple(Trouble.DISK_NEARLY_FULL, status.uuid()));
  }

  @Test
  void forFullDisksTheSnapshotThatFreesMostIsOfferedFirstButNeverTheNewest() {
    var status = status(Attention.DISK_FULL.line("a", "d1", 90));
    var volumes =
        List.of(volume("db", 0), volume("small", 1), volume("large", 2), volume("newest", 3));
    var inventory =
        new ClusterInventory(status).of("c", new Volumes(volumes, 1, false), Instant.EPOCH);
    var steps = List.of(new Plan.Step("do it", List.of(), List.of()));
    var advisor =
        new Advisor(
                inventory,
                change -> new Plan("", "", change, "", 0, List.of(), steps, List.of(), List.of()),
                List.of())
            .withSpaces(
                Map.of(
                    "small", new SnapshotSpace("small", 10, 10),
                    "large", new SnapshotSpace("large", 20, 20),
                    "newest", new SnapshotSpace("newest", 30, 30)));

    var advice = ClusterTroubles.of(status).symptoms(advisor, silences).getFirst().advice();

    assertThat(advice).map(Advice::change).containsExactly(new Change.Delete("large"), null, null);
  }

  @Test
  void theCommandsOfTheMastersGetTheOptionsThatFindTheCluster() {
    var status = status(OVERDUE, Attention.EXTENTS_FOUND.line(2), Attention.SEGMENTS_HELD.line(2));
    var inventory =
        new ClusterInventory(status).of("c", new Volumes(List.of(), 1, false), Instant.EPOCH);
    var advisor = new Advisor(inventory, _ -> fail("nothing is planned"), List.of("--host", "c"));

    var symptoms = ClusterTroubles.of(status).symptoms(advisor, silences);

    assertThat(symptoms).noneMatch(symptom -> symptom.detail().contains("lumeo"));
    assertThat(symptoms)
        .map(symptom -> symptom.advice().getFirst().line())
        .containsExactly(
            "End the maintenance: lumeo cluster maintenance d1 --stop --host c",
            "List the extents: lumeo cluster restore --host c",
            "Get the files back: lumeo cluster recover-files --host c");
  }

  @Test
  void noKindOfLineIsTakenForAnother() {
    for (var kind : Attention.values()) {
      assertThat(Attention.read(kind.line(1, 2, 3, 4, 5)).map(Attention.Line::kind)).contains(kind);
    }
    assertThat(Attention.read(Attention.DISK_FAILED.line("a", "d1", "it runs hot: 90 %\nand on")))
        .map(Attention.Line::kind)
        .contains(Attention.DISK_FAILED);
  }

  @Test
  void severalVersionsAreTold() {
    versions.add(new ClusterStatus.Version("m", Software.CURRENT));
    versions.add(new ClusterStatus.Version("d1", Software.CURRENT));
    assertThat(found()).isEmpty();

    versions.add(new ClusterStatus.Version("d2", new Software("0.0.1", ProtocolVersion.CURRENT)));
    assertThat(found()).containsExactly("versions-mixed " + POOL);
  }

  /// The volume `db` at second 0, and after that its snapshots. The uuid is the name.
  private static VolumeInfo volume(String name, int second) {
    var options = new VolumeChange.Options(1, 1, false, null, false);
    var made = Instant.ofEpochSecond(second);
    var origin = second == 0 ? null : "db";
    return new VolumeInfo(
        name,
        name,
        origin != null,
        false,
        100,
        options,
        origin,
        made,
        new TreeSet<>(),
        0,
        0,
        0,
        0,
        null,
        1);
  }

  private List<String> found(String... attention) {
    return findings(attention).stream()
        .map(it -> (it.isNote() ? "note " : "") + it.trouble().code() + " " + it.object())
        .toList();
  }

  private List<ClusterTroubles.Problem> findings(String... attention) {
    return ClusterTroubles.of(status(attention)).findings(silences);
  }

  private ClusterStatus status(String... attention) {
    var told = new DatanodeStatus("d1", "", "h", "z", 1, 1, 0, List.of(), null);
    var waiting = List.of(new ClusterStatus.Wait(2, "no room"));
    return new ClusterStatus(
        "uuid",
        isStale,
        Geometry.STANDARD,
        Timings.STANDARD,
        new ReplicatedLog.Status("m", "m", 1, 1, List.of(), List.of()),
        List.of(new ClusterStatus.Datanode(told, isUp, mode, nodeSpace, 0, true, 0)),
        List.of(),
        SPACE,
        new ClusterStatus.Healing(
            9, degraded, 0, 0, 0, false, 0, copies, waiting, List.of(), List.of()),
        List.of(attention),
        versions,
        List.of());
  }
}
