package io.lumeo.cluster.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.LifecycleConfig;
import io.lumeo.cluster.protocol.files.LifecycleRule;
import io.lumeo.cluster.protocol.files.LifecycleRule.Filter;
import io.lumeo.cluster.protocol.files.ObjectLockConfig;
import io.lumeo.cluster.protocol.files.ObjectRetention;
import io.lumeo.cluster.protocol.files.S3ObjectMetadata;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests lifecycle rules. The clock starts at noon.
class LifecycleExpirationTest {
  private static final Duration DAY = Duration.ofDays(1);
  private static final Filter ALL = prefix("");

  private final FileModelCluster model = new FileModelCluster();

  @Test
  void objectExpiresAtTheMidnightAfterItsAge() {
    configure("b", expireAfter(1, prefix("logs/")));
    List.of("b/logs/k", "b/k", "bb/logs/k").forEach(model::put);

    model.collectAfter(Duration.ofHours(36).minusMillis(1));
    assertFalse(isDeleted("b/logs/k"));
    model.collectAfter(Duration.ofMillis(1));
    assertTrue(isDeleted("b/logs/k"));
    assertEquals(2, model.files().totals().files());
  }

  @Test
  void onlyEnabledRulesWhoseConditionsAllHoldApply() {
    var tags = new TreeMap<>(Map.of("a", "1", "b", "2"));
    configure(
        "b",
        new LifecycleRule("disabled", false, ALL, 1, null, false, 0, 0, 0),
        new LifecycleRule(
            "future", true, ALL, 0, model.now.plus(DAY.multipliedBy(3)), false, 0, 0, 0),
        expireAfter(1, new Filter("", new TreeMap<>(), 0L, null, false)),
        expireAfter(1, new Filter("", new TreeMap<>(), null, 0L, false)),
        expireAfter(1, new Filter("", tags, null, 1L, false)));
    model.put("b/both", S3ObjectMetadata.withTags(Map.of(), tags));
    model.put("b/one", S3ObjectMetadata.withTags(Map.of("b", "2"), Map.of("a", "1")));

    model.collectAfter(DAY.multipliedBy(2));
    assertTrue(isDeleted("b/both"));
    assertFalse(isDeleted("b/one"));
  }

  @Test
  void objectWrittenAfterTheScanIsKept() {
    configure("b", expireAfter(1, ALL));
    model.put("b/k");
    model.now = model.now.plus(DAY.multipliedBy(2));
    assertEquals(
        List.of("b/k"),
        model
            .namespace()
            .expiry(FileNamespace.ExpiryPage.START, model.now)
            .orElseThrow()
            .currentPaths());

    model.put("b/k");
    model.apply(new ClusterFileChange.ExpireObject("b/k"));
    assertFalse(isDeleted("b/k"));
  }

  @Test
  void newestNoncurrentVersionsAreKeptAndDeleteMarkersDoNotCountAsSuch() {
    model.apply(new ClusterFileChange.EnableVersioning("b"));
    configure("b", new LifecycleRule("r", true, ALL, 0, null, true, 1, 1, 0));
    model.put("b/k");
    long newest = model.put("b/k");
    var kept = List.of(newest, model.delete("b/k"), model.delete("b/k"));

    model.collectAfter(DAY.multipliedBy(2));
    assertEquals(kept, model.ids());
  }

  @Test
  void lockedVersionAndItsDeleteMarkerStayUntilTheLockEnds() {
    model.apply(new ClusterFileChange.EnableVersioning("b"));
    model.apply(
        new ClusterFileChange.ConfigureObjectLock(
            "b", new ObjectLockConfig(ObjectRetention.Mode.GOVERNANCE, 10, 0)));
    configure("b", new LifecycleRule("r", true, ALL, 1, null, false, 1, 0, 0));
    long id = model.put("b/k");

    model.collectAfter(DAY.multipliedBy(2));
    model.collectAfter(DAY.multipliedBy(7));
    assertTrue(isDeleted("b/k"));
    assertEquals(id, model.ids().getFirst());
    model.collectAfter(DAY);
    assertEquals(List.of(), model.ids());
  }

  @Test
  void incompleteUploadIsAborted() {
    configure("b", new LifecycleRule("r", true, prefix("tmp/"), 0, null, false, 0, 0, 1));
    long matching = model.apply(new ClusterFileChange.BeginUpload("b/tmp/k", new TreeMap<>()));
    long other = model.apply(new ClusterFileChange.BeginUpload("b/k", new TreeMap<>()));

    model.collectAfter(DAY.multipliedBy(2));
    assertTrue(model.files().upload(matching).isEmpty());
    assertTrue(model.files().upload(other).isPresent());
  }

  /// The names sort differently with and without their slash.
  @Test
  void scanCoversSeveralPagesOfSeveralBuckets() {
    for (var bucket : List.of("a", "a-b", "c")) {
      configure(bucket, expireAfter(1, ALL));
      model.putAll(IntStream.range(0, 200).mapToObj(i -> bucket + "/" + i).toList());
    }
    model.collectAfter(DAY.multipliedBy(2));
    assertEquals(0, model.files().totals().files());
  }

  @Test
  void rulesEndWithTheirBucket() {
    configure("b", expireAfter(1, ALL));
    model.apply(new ClusterFileChange.EndVersioning("b"));
    model.put("b/k");

    model.collectAfter(DAY.multipliedBy(2));
    assertFalse(isDeleted("b/k"));
  }

  private void configure(String bucket, LifecycleRule... rules) {
    model.apply(
        new ClusterFileChange.ConfigureLifecycle(bucket, new LifecycleConfig(List.of(rules))));
  }

  @Test
  void passVisitsNothingUntilSomethingIsDue() {
    model.apply(FileModelCluster.setRule("b/", DAY.multipliedBy(30)));
    model.put("b/k");
    model.put("b/k");
    model.put("b/deleted");
    model.delete("b/deleted");
    configure("b", expireAfter(10, ALL));
    model.collectAfter(Duration.ZERO);

    assertTrue(
        model
            .namespace()
            .expiry(FileNamespace.ExpiryPage.START, model.now.plus(DAY.multipliedBy(10)))
            .isEmpty());
    assertEquals(
        List.of("b/k"),
        model
            .namespace()
            .expiry(FileNamespace.ExpiryPage.START, model.now.plus(DAY.multipliedBy(11)))
            .orElseThrow()
            .currentPaths());
  }

  private boolean isDeleted(String path) {
    return model.namespace().head(path).orElseThrow().deleteMarker();
  }

  private static LifecycleRule expireAfter(int days, Filter filter) {
    return new LifecycleRule("r", true, filter, days, null, false, 0, 0, 0);
  }

  private static Filter prefix(String prefix) {
    return new Filter(prefix, new TreeMap<>(), null, null, false);
  }
}
