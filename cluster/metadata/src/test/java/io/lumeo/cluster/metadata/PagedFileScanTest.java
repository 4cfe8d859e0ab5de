package io.lumeo.cluster.metadata;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Scans of several pages. A second master restarts from a snapshot before each page, and must
/// reach the same state.
class PagedFileScanTest {
  private static final Instant START = Instant.parse("2030-01-01T12:00:00Z");
  private static final Duration YEAR = Duration.ofDays(365);
  private static final Duration DAY = Duration.ofDays(1);

  private final ClusterState state = ModelCluster.of(ExtentGeometry.STANDARD, 5, 100).state;

  @Test
  void ruleThatIsShortenedDuringItsScanAppliesToTheVisitedPathsToo() throws IOException {
    startExpiryScan(DAY.multipliedBy(30));
    change(FileModelCluster.setRule("b/", DAY));
    finishScans();

    assertEquals(0, oldVersionsAfter(DAY.multipliedBy(2)));
  }

  @Test
  void ruleThatIsExtendedDuringItsScanExpiresNothingEarly() throws IOException {
    startExpiryScan(DAY);
    change(FileModelCluster.setRule("b/", YEAR));

    assertEquals(1100, oldVersionsAfter(DAY.multipliedBy(2)));
    finishScans();
    assertEquals(0, oldVersionsAfter(YEAR.plus(DAY)));
  }

  @Test
  void removedRuleHandsItsPathsToItsParent() throws IOException {
    startExpiryScan(DAY.multipliedBy(30));
    change(new ClusterFileChange.RemoveRule("b/"));
    finishScans();

    assertEquals(0, oldVersionsAfter(DAY));
  }

  @Test
  void replicaCountThatChangesDuringItsScanReachesEverySegment() throws IOException {
    long first = putInNewSegment("b/first");
    putEmptyFiles(4100);
    long last = putInNewSegment("b/last");
    long other = putInNewSegment("c/other");

    setReplicas(2);
    assertTrue(state.files().hasPendingScans());
    setReplicas(1);
    finishScans();

    assertEquals(List.of(1, 1, 3), List.of(replicas(first), replicas(last), replicas(other)));
  }

  @Test
  void copyMadeDuringTheScanKeepsTheReplicasOfItsOwnRule() throws IOException {
    long segment = putInNewSegment("b/first");
    putEmptyFiles(2100);

    setReplicas(2);
    change(
        new ClusterFileChange.Copy(
            state.namespace().head("b/first").orElseThrow().id(),
            "c/copy",
            null,
            FilePrecondition.NONE));
    finishScans();

    assertEquals(3, replicas(segment));
  }

  private void startExpiryScan(Duration keepVersions) throws IOException {
    change(FileModelCluster.setRule("b/", YEAR));
    putEmptyFiles(1100);
    putEmptyFiles(1100);
    change(FileModelCluster.setRule("b/", keepVersions));
    advanceScans();
    assertTrue(state.files().hasPendingScans());
  }

  private void finishScans() throws IOException {
    while (state.files().hasPendingScans()) {
      advanceScans();
    }
    assertEquals(List.of(), state.invariantViolations());
  }

  private void advanceScans() throws IOException {
    var restarted = new ClusterState(state.geometry());
    restarted.load(new ByteArrayInputStream(ModelCluster.image(state)));
    var command = new ClusterMetadataCommand.AdvanceFileScans(START);
    apply(command);
    restarted.apply(command);
    assertArrayEquals(ModelCluster.image(state), ModelCluster.image(restarted));
  }

  private long oldVersionsAfter(Duration time) {
    var now = START.plus(time);
    for (var page = state.namespace().expiry(FileNamespace.ExpiryPage.START, now);
        page.isPresent();
        page = state.namespace().expiry(page.get(), now)) {
      apply(new ClusterMetadataCommand.ExpirePaths(page.get().paths(), now));
    }
    return state.files().totals().oldVersions();
  }

  private void setReplicas(int count) {
    change(
        new ClusterFileChange.SetRuleReplicas(
            new DirectoryStorageRule("b/", DAY, DAY, new RedundancyPolicy(count, null)), true));
  }

  private int replicas(long segment) {
    return state.files().segment(segment).orElseThrow().redundancy().replicas();
  }

  private long putInNewSegment(String path) {
    long segment = change(new ClusterFileChange.CreateSegment(RedundancyPolicy.DEFAULT));
    long epoch =
        apply(new ClusterMetadataCommand.GrantLease(FileSegment.volume(segment), "g", "g:1", 1, 1));
    put(path, new ClusterFileChange.WrittenSpan(new FileSpan(segment, 0, 1, List.of(0)), epoch));
    apply(new ClusterMetadataCommand.EndLease(FileSegment.volume(segment), epoch));
    return segment;
  }

  private void putEmptyFiles(int count) {
    for (int i = 0; i < count; i++) {
      put("b/" + i, null);
    }
  }

  private void put(String path, ClusterFileChange.@Nullable WrittenSpan span) {
    change(
        new ClusterFileChange.Put(
            path,
            new ClusterFileChange.UploadContent(0, 0, span, ""),
            new TreeMap<>(),
            FilePrecondition.NONE));
  }

  private long change(ClusterFileChange change) {
    return apply(new ClusterMetadataCommand.ChangeFiles(0, change, START));
  }

  private long apply(ClusterMetadataCommand command) {
    var result = state.apply(command);
    return assertInstanceOf(ClusterMetadataCommandResult.Applied.class, result, result::toString)
        .commandIndex();
  }
}
