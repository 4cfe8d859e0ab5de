package io.lumeo.cluster.metadata;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lumeo.cluster.metadata.kv.KeyValueStore;
import io.lumeo.cluster.metadata.kv.MemoryKeyValueStore;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.LifecycleConfig;
import io.lumeo.cluster.protocol.files.LifecycleRule;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Scans of several pages. A second master restarts from a snapshot before each page, and must
/// reach the same state.
class PagedFileScanTest {
  private static final Instant START = Instant.parse("2030-01-01T12:00:00Z");
  private static final Duration YEAR = Duration.ofDays(365);
  private static final Duration DAY = Duration.ofDays(1);

  private final ClusterState state =
      new ClusterState(ExtentGeometry.STANDARD, MetadataLimits.STANDARD, countingStore());
  private int scannedRows;
  private int maxScannedRows;

  @BeforeEach
  void addDatanodes() throws IOException {
    state.load(
        new ByteArrayInputStream(
            ModelCluster.image(ModelCluster.of(ExtentGeometry.STANDARD, 5, 100).state)));
  }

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

  @Test
  void changesThatLeaveTheReplicaCountsAloneDoNotRestartTheScan() throws IOException {
    putEmptyFiles(4100);
    long last = putInNewSegment("b/sub/last");

    setReplicas(2);
    change(FileModelCluster.setRule("c/", YEAR));
    change(new ClusterFileChange.RemoveRule("c/"));
    change(
        new ClusterFileChange.SetRule(
            new DirectoryStorageRule("b/sub/", YEAR, DAY, new RedundancyPolicy(2, null))));
    keepNewest(1);
    setReplicas(2);
    advanceScans();

    assertEquals(2, replicas(last));
  }

  @Test
  void uploadsAreScannedInPagesAndALatePartKeepsItsReplicas() throws IOException {
    long upload = change(new ClusterFileChange.BeginUpload("c/upload", new TreeMap<>()));
    for (int number = 1; number <= 2000; number++) {
      putPart(upload, number, null);
    }
    long segment = putInNewSegment("b/file");

    setReplicas(2);
    assertEquals(3, replicas(segment));
    long epoch =
        apply(new ClusterMetadataCommand.GrantLease(FileSegment.volume(segment), "g", "g:1", 1, 2));
    putPart(
        upload,
        1,
        new ClusterFileChange.WrittenSpan(new FileSpan(segment, 4096, 1, List.of(0)), epoch));
    finishScans();

    assertEquals(3, replicas(segment));
  }

  @Test
  void noCommandReadsAllVersionsOfAPath() throws IOException {
    change(FileModelCluster.setRule("b/", YEAR));
    putVersions(5000);
    keepNewest(3);
    finishScans();
    putVersions(1);

    assertEquals(3, oldVersionsAfter(DAY.multipliedBy(3)));
    assertTrue(maxScannedRows < 1000, maxScannedRows + " rows");
  }

  @Test
  void keptVersionsExpireOnceTheyAreDisplaced() {
    change(FileModelCluster.setRule("b/", YEAR));
    keepNewest(3);
    for (int count : List.of(4, 1, 1100)) {
      putVersions(count);
      assertEquals(3, oldVersionsAfter(DAY.multipliedBy(3)));
    }
    keepNewest(3);
    change(FileModelCluster.setRule("b/", YEAR));
    assertFalse(state.files().hasPendingScans());
  }

  @Test
  void deleteMarkersDisplaceNoVersion() throws IOException {
    var markers = putVersionsBelowMarkers();
    keepNewest(2);
    finishScans();
    long all = state.files().totals().oldVersions();
    assertEquals(all, oldVersionsAfter(DAY.multipliedBy(3)));

    markers.subList(0, 500).forEach(id -> change(new ClusterFileChange.Purge(id)));
    assertEquals(all - 500 - 1, oldVersionsAfter(DAY.multipliedBy(4)));
  }

  @Test
  void unboundedChangesEndWithTheLimitOnFiles() {
    var restore = new ClusterFileChange.Restore("b/k");
    putVersionsBelowMarkers();
    change(restore);
    putVersionsBelowMarkers();
    apply(new ClusterMetadataCommand.LiftFileLimit());

    for (var change : List.of(restore, new ClusterFileChange.ExpireVersions(""))) {
      assertInstanceOf(
          ClusterMetadataCommandResult.Rejected.class,
          state.apply(new ClusterMetadataCommand.ChangeFiles(0, change, START)));
    }
  }

  private List<Long> putVersionsBelowMarkers() {
    change(FileModelCluster.setRule("b/", YEAR));
    putVersions(3);
    return Stream.generate(() -> change(new ClusterFileChange.Delete("b/k", FilePrecondition.NONE)))
        .limit(1100)
        .toList();
  }

  private void putVersions(int count) {
    for (int i = 0; i < count; i++) {
      put("b/k", null);
    }
  }

  private void putPart(long upload, int number, ClusterFileChange.@Nullable WrittenSpan span) {
    change(
        new ClusterFileChange.PutPart(
            upload, number, new ClusterFileChange.UploadContent(0, 0, span, ""), ""));
  }

  private void keepNewest(int versions) {
    var all = new LifecycleRule.Filter("", new TreeMap<>(), null, null, false);
    var rule = new LifecycleRule("rule", true, all, 0, null, false, 1, versions, 0);
    change(new ClusterFileChange.ConfigureLifecycle("b", new LifecycleConfig(List.of(rule))));
  }

  private KeyValueStore countingStore() {
    var store = new MemoryKeyValueStore();
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          var result =
              method.isDefault()
                  ? InvocationHandler.invokeDefault(proxy, method, arguments)
                  : method.invoke(store, arguments);
          scannedRows += result instanceof List<?> rows ? rows.size() : 0;
          return result;
        };
    return (KeyValueStore)
        Proxy.newProxyInstance(
            KeyValueStore.class.getClassLoader(), new Class<?>[] {KeyValueStore.class}, handler);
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
      apply(new ClusterMetadataCommand.ExpireDueVersions(page.get().versions(), now));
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
    scannedRows = 0;
    var result = state.apply(command);
    maxScannedRows = Math.max(maxScannedRows, scannedRows);
    return assertInstanceOf(ClusterMetadataCommandResult.Applied.class, result, result::toString)
        .commandIndex();
  }
}
