package io.lumeo.cluster.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;
import static org.assertj.core.api.Assertions.tuple;

import io.lumeo.cluster.protocol.ClusterAdminRequest.VolumePage;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.SoftwareVersion;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Severity;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.health.ChangeRemedyConverter;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ClusterHealthCheckTest {
  private static final ClusterStatus.SpaceUsage SPACE =
      new ClusterStatus.SpaceUsage(100, 0, 0, 0, 0, 0, 0);
  private static final String POOL = ClusterInventoryMapper.POOL;
  private static final Problem DOWN = ClusterProblemFactory.datanodeDown("d1");
  private static final Problem KEPT_OUT = ClusterProblemFactory.datanodeStale("d1");
  private static final Problem OVERDUE = ClusterProblemFactory.maintenanceOverdue("d1", 24);
  private static final Problem UNHEARD = ClusterProblemFactory.heartbeatsMissing("d1", "m");
  private static final Problem CONFLICT =
      ClusterProblemFactory.protocolConflict(
          "d1", SoftwareVersion.CURRENT, "they do not run together");
  private static final Problem NOT_HEALED = ClusterProblemFactory.repairBlocked(2, "no room");

  private final List<ClusterStatus.NodeVersion> versions = new ArrayList<>();
  private final List<ClusterStatus.CopyProgress> copies = new ArrayList<>();
  private NodeMode mode = NodeMode.IN_SERVICE;
  private ClusterStatus.SpaceUsage nodeSpace = SPACE;
  private boolean isUp = true;
  private boolean isStale;
  private int degraded;
  private Map<String, String> silences = Map.of();

  @Test
  void eachProblemOfTheStatusRaisesItsAlert() {
    assertAlert(ClusterProblemFactory.datanodeDiskFull("a", "d1", 90), "disk-nearly-full " + POOL);
    assertAlert(ClusterProblemFactory.extentsUnrecoverable(1, "db"), "data-unavailable " + POOL);
    assertAlert(ClusterProblemFactory.placementViolated(3), "replicas-colocated " + POOL);
    assertAlert(
        ClusterProblemFactory.erasureCodingBlocked(3, "add a machine"),
        "erasure-coding-stalled " + POOL);
    assertAlert(KEPT_OUT, "restore-unfinished d1");
    assertAlert(ClusterProblemFactory.extentsOrphaned(2), "restore-unfinished " + POOL);
    assertAlert(ClusterProblemFactory.segmentsHeld(2), "restore-unfinished " + POOL);
    assertAlert(CONFLICT, "node-down d1");
    assertAlert(UNHEARD, "node-down d1");
    assertAlert(OVERDUE, "flag-left-set d1");
    assertAlert(ClusterProblemFactory.datanodeDecommissioned("d1"), "note cluster-problem d1");
    assertAlert(ClusterProblemFactory.backupRunning(), "note cluster-problem " + POOL);
    assertAlert(NOT_HEALED, "note cluster-problem " + POOL);
    assertAlert(Problem.of(ProblemCode.UNKNOWN, "", ""), "cluster-problem " + POOL);
  }

  private void assertAlert(Problem reported, String alert) {
    assertThat(found(reported)).containsExactly(alert);
    assertThat(problemsOf(reported).getFirst().detail())
        .isEqualTo(reported.title())
        .doesNotContain("{");
  }

  @Test
  void downDatanodeIsReportedOnce() {
    isUp = false;

    assertThat(found(DOWN, UNHEARD, OVERDUE)).containsExactly("node-down d1");
  }

  @Test
  void missingHeartbeatsAreReportedOnce() {
    silences = Map.of("d1", "check the firewall");

    assertThat(found(UNHEARD)).containsExactly("node-down d1");
  }

  @Test
  void rejectedNodeGetsNoRestartAdvice() {
    isUp = false;

    assertThat(found(DOWN, KEPT_OUT)).containsExactly("restore-unfinished d1");
    assertThat(problemsOf(CONFLICT, DOWN))
        .extracting(Problem::detail)
        .containsExactly(CONFLICT.title());
  }

  @Test
  void blockedRepairIsReportedOnce() {
    degraded = 3;
    assertThat(found(NOT_HEALED)).containsExactly("replicas-missing " + POOL);

    copies.add(new ClusterStatus.CopyProgress(1, "d1", "repair", 0, 1));
    assertThat(found(NOT_HEALED)).containsExactly("replicas-missing " + POOL);
  }

  @Test
  void aRepairInProgressIsAWarningExceptDuringMaintenance() {
    degraded = 3;
    copies.add(new ClusterStatus.CopyProgress(1, "d1", "repair", 0, 1));
    assertThat(found()).containsExactly("cluster-problem " + POOL);

    mode = NodeMode.MAINTENANCE;
    assertThat(found()).containsExactly("note cluster-problem " + POOL);
  }

  @Test
  void aClusterWithoutUsableSpaceIsNotOk() {
    nodeSpace = new ClusterStatus.SpaceUsage(100, 80, 80, 0, 0, 0, 20);

    assertThat(ClusterHealthCheck.of(status()).health().isOk()).isFalse();
    assertThat(found()).containsExactly("disk-nearly-full " + POOL);
  }

  @Test
  void aLeaderThatServesNothingIsCritical() {
    assertThat(found(ClusterProblemFactory.rollbackDetected("d1")))
        .containsExactly("masters-rolled-back " + POOL);
    assertThat(
            ClusterHealthCheck.of(status(ClusterProblemFactory.rollbackDetected("d1")))
                .health()
                .state())
        .isEqualTo(HealthStatus.State.FAILED);
    assertThat(found(ClusterProblemFactory.historyUnconfirmed("d1")))
        .containsExactly("data-unavailable " + POOL);
  }

  @Test
  void withoutQuorumNothingElseIsReported() {
    isStale = true;

    assertThat(found(KEPT_OUT)).containsExactly("no-quorum " + POOL);
  }

  @Test
  void fullDisksAreAPoolProblem() {
    var status = status(ClusterProblemFactory.datanodeDiskFull("a", "d1", 90));
    var inventory =
        new ClusterInventoryMapper(status)
            .of("c", new VolumePage(List.of(), 1, false), Instant.EPOCH);
    var advisor = new RemedyAdvisor(inventory, _ -> fail("nothing is planned"), List.of());

    assertThat(ClusterHealthCheck.of(status).result(advisor, silences, List.of()).problems())
        .extracting(Problem::code, Problem::subjectId)
        .containsExactly(tuple(ProblemCode.DISK_NEARLY_FULL, status.uuid()));
  }

  @Test
  void forFullDisksTheSnapshotThatFreesMostIsOfferedFirstButNeverTheNewest() {
    var status = status(ClusterProblemFactory.datanodeDiskFull("a", "d1", 90));
    var volumes =
        List.of(volume("db", 0), volume("small", 1), volume("large", 2), volume("newest", 3));
    var inventory =
        new ClusterInventoryMapper(status)
            .of("c", new VolumePage(volumes, 1, false), Instant.EPOCH);
    var steps = List.of(new Plan.Step("do it", List.of(), List.of()));
    var advisor =
        new RemedyAdvisor(
                inventory,
                change -> new Plan("", "", change, "", 0, List.of(), steps, List.of(), List.of()),
                List.of())
            .withSnapshotSpace(
                Map.of(
                    "small", new ReclaimableSnapshotSpace("small", 10, 10),
                    "large", new ReclaimableSnapshotSpace("large", 20, 20),
                    "newest", new ReclaimableSnapshotSpace("newest", 30, 30)));

    var advice =
        ClusterHealthCheck.of(status)
            .result(advisor, silences, List.of())
            .problems()
            .getFirst()
            .remedies();

    assertThat(advice)
        .map(ChangeRemedyConverter::toChange)
        .containsExactly(new Change.Delete("large"), null, null);
  }

  @Test
  void theCommandsOfTheMastersGetTheOptionsThatFindTheCluster() {
    var status =
        status(
            OVERDUE,
            ClusterProblemFactory.extentsOrphaned(2),
            ClusterProblemFactory.segmentsHeld(2));
    var inventory =
        new ClusterInventoryMapper(status)
            .of("c", new VolumePage(List.of(), 1, false), Instant.EPOCH);
    var advisor =
        new RemedyAdvisor(inventory, _ -> fail("nothing is planned"), List.of("--system", "c"));

    var problems = ClusterHealthCheck.of(status).result(advisor, silences, List.of()).problems();

    assertThat(problems).noneMatch(problem -> problem.detail().contains("lumeo"));
    assertThat(problems)
        .map(problem -> problem.remedies().getFirst().line())
        .containsExactly(
            "End the maintenance: end-maintenance d1 --system c",
            "List the extents: show-restore --system c",
            "Recover the files: recover-files --system c");
  }

  @Test
  void mixedVersionsAreReported() {
    versions.add(new ClusterStatus.NodeVersion("m", SoftwareVersion.CURRENT));
    versions.add(new ClusterStatus.NodeVersion("d1", SoftwareVersion.CURRENT));
    assertThat(found()).isEmpty();

    versions.add(
        new ClusterStatus.NodeVersion("d2", new SoftwareVersion("0.0.1", ProtocolVersion.CURRENT)));
    assertThat(found()).containsExactly("note versions-mixed " + POOL);
  }

  /// The volume `db` at second 0, and after that its snapshots. The uuid is the name.
  private static VolumeInfo volume(String name, int second) {
    var options = new ClusterVolumeChange.Options(1, 1, false, null, false);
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
        1,
        null,
        null);
  }

  private List<String> found(Problem... reported) {
    return problemsOf(reported).stream()
        .map(it ->
            (it.severity() == Severity.INFO ? "note " : "") + it.code().id() + " " + it.subject())
        .toList();
  }

  private List<Problem> problemsOf(Problem... reported) {
    return ClusterHealthCheck.of(status(reported)).allProblems(silences);
  }

  private ClusterStatus status(Problem... reported) {
    var actual = new DatanodeStatus("d1", "", "h", "z", 1, 1, 0, List.of(), null);
    var waiting = List.of(new ClusterStatus.WaitReason(2, "no room"));
    return new ClusterStatus(
        "uuid",
        isStale,
        ExtentGeometry.STANDARD,
        ClusterTimeouts.STANDARD,
        new ReplicatedLog.RaftStatus("m", "m", 1, 1, List.of(), List.of()),
        List.of(new ClusterStatus.DatanodeInfo(actual, isUp, mode, nodeSpace, 0, true, 0)),
        List.of(),
        SPACE,
        new ClusterStatus.RepairStatus(
            9, degraded, 0, 0, 0, false, 0, copies, waiting, List.of(), List.of()),
        List.of(reported),
        versions,
        List.of());
  }
}
