package io.lumeo.cluster.metadata;

import static io.lumeo.cluster.metadata.FileModelCluster.setRule;
import static io.lumeo.cluster.protocol.files.ObjectRetention.Mode.COMPLIANCE;
import static io.lumeo.cluster.protocol.files.ObjectRetention.Mode.GOVERNANCE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.ObjectLockConfig;
import io.lumeo.cluster.protocol.files.ObjectRetention;
import io.lumeo.cluster.protocol.files.S3ObjectMetadata;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Tries to destroy locked versions with the changes that any client of the masters can send.
class ObjectLockTest {
  private static final Duration DAY = Duration.ofDays(1);

  private final FileModelCluster model = new FileModelCluster();

  ObjectLockTest() {
    model.apply(new ClusterFileChange.EnableVersioning("b"));
    model.apply(configure("b", new ObjectLockConfig(COMPLIANCE, 10, 0)));
  }

  @Test
  void complianceRetentionCanOnlyBeExtended() {
    long id = model.put("b/k");
    model.assertRejected(Code.REFUSED, new ClusterFileChange.Purge(id));
    model.assertRejected(Code.REFUSED, new ClusterFileChange.PurgeBypassingGovernance(id));
    model.assertRejected(Code.REFUSED, new ClusterFileChange.SetRetention(id, null, true));
    model.assertRejected(Code.REFUSED, retain(id, COMPLIANCE, 9, true));
    model.assertRejected(Code.REFUSED, retain(id, GOVERNANCE, 20, true));
    model.apply(retain(id, COMPLIANCE, 11, false));

    model.collectAfter(Duration.ofDays(11).minusMillis(1));
    model.assertRejected(Code.REFUSED, new ClusterFileChange.Purge(id));
    model.collectAfter(Duration.ofMillis(1));
    model.apply(new ClusterFileChange.Purge(id));
    assertEquals(List.of(), model.ids());
  }

  @Test
  void governanceRetentionCanBeBypassedButALegalHoldCannot() {
    long id = model.put("b/k", S3ObjectMetadata.withRetention(Map.of(), retention(GOVERNANCE, 5)));
    model.assertRejected(Code.REFUSED, new ClusterFileChange.Purge(id));
    model.assertRejected(Code.REFUSED, retain(id, GOVERNANCE, 4, false));
    model.assertRejected(Code.REFUSED, retain(id, COMPLIANCE, 5, false));
    model.apply(retain(id, GOVERNANCE, 4, true));

    model.apply(new ClusterFileChange.SetLegalHold(id, true));
    model.assertRejected(Code.REFUSED, new ClusterFileChange.PurgeBypassingGovernance(id));
    model.apply(new ClusterFileChange.SetLegalHold(id, false));
    model.apply(new ClusterFileChange.PurgeBypassingGovernance(id));
    assertEquals(List.of(), model.ids());
  }

  @Test
  void lockedVersionsOutliveADirectoryRuleThatKeepsNothing() {
    model.apply(setRule("b/sub/", Duration.ZERO));
    long overwritten = model.put("b/sub/one");
    long current = model.put("b/sub/one");
    long deleted = model.put("b/sub/two");
    long marker = model.delete("b/sub/two");

    model.collectAfter(Duration.ofDays(9));
    assertEquals(List.of(overwritten, current, deleted, marker), model.ids());
    model.collectAfter(DAY);
    assertEquals(List.of(current), model.ids());
  }

  @Test
  void neitherObjectLockNorVersioningCanBeDisabled() {
    long id = model.put("b/k");
    var key = S3PropertyKeys.OBJECT_LOCK + "b";
    model.assertRejected(
        Code.INVALID,
        new ClusterFileChange.SetProperty(key, model.files().property(key).orElseThrow(), null));
    model.assertRejected(Code.REFUSED, suspendVersioning("b"));
    model.assertRejected(Code.REFUSED, setRule("b/", Duration.ZERO));
    model.assertRejected(Code.REFUSED, new ClusterFileChange.RemoveRule("b/"));
    model.delete("b/k");
    model.apply(new ClusterFileChange.EndVersioning("b"));
    model.apply(configure("b", ObjectLockConfig.NO_DEFAULT_RETENTION));

    model.assertRejected(Code.REFUSED, new ClusterFileChange.Purge(id));
  }

  @Test
  void deletingAnEmptyBucketRemovesObjectLock() {
    model.apply(new ClusterFileChange.EndVersioning("b"));
    model.apply(new ClusterFileChange.Purge(model.put("b/k")));
    assertEquals(1, model.files().rules().size());
  }

  @Test
  void objectLockRequiresVersioningAndKeepsAnInheritedRule() {
    var enable = configure("c", ObjectLockConfig.NO_DEFAULT_RETENTION);
    model.assertRejected(Code.REFUSED, enable);
    model.apply(setRule("", DAY));
    model.apply(suspendVersioning("d"));
    model.assertRejected(Code.REFUSED, configure("d", ObjectLockConfig.NO_DEFAULT_RETENTION));
    model.apply(enable);

    model.apply(setRule("", Duration.ZERO));
    assertEquals(DAY, model.files().rule("c/k").keepVersions());
  }

  @Test
  void everyKindOfWriteGetsTheDefaultRetention() {
    long upload = model.apply(new ClusterFileChange.BeginUpload("b/parts", new TreeMap<>()));
    var lapsed = S3ObjectMetadata.withRetention(Map.of(), retention(GOVERNANCE, 0));
    for (long id :
        List.of(
            model.put("b/lapsed", lapsed),
            model.put("b/invalid", Map.of(S3ObjectMetadata.LOCK_MODE, "none")),
            model.apply(copy(model.put("source"), "b/copy")),
            model.apply(
                new ClusterFileChange.CompleteUpload(
                    upload, List.of(), 0, "", new TreeMap<>(), FilePrecondition.NONE)))) {
      assertEquals(
          Optional.of(retention(COMPLIANCE, 10)), S3ObjectMetadata.retention(model.metadata(id)));
    }
  }

  @Test
  void locksHaveNoEffectOutsideTheBucket() {
    assertEquals(Map.of(), model.metadata(model.apply(copy(model.put("b/k"), "c/k"))));
    long id = model.put("bb/k", S3ObjectMetadata.withLegalHold(Map.of(), true));
    model.assertRejected(Code.INVALID, new ClusterFileChange.SetLegalHold(id, true));
    model.assertRejected(Code.INVALID, retain(id, COMPLIANCE, 1, false));
    model.apply(new ClusterFileChange.Purge(id));
  }

  @Test
  void tagsAndFullMetadataDoNotAffectALock() {
    long tagged = model.put("b/k");
    var tags = new TreeMap<>(Map.of(S3ObjectMetadata.RETAIN_UNTIL, "2000-01-01T00:00:00Z"));
    model.apply(new ClusterFileChange.SetObjectTags(tagged, tags));
    assertEquals(tags, S3ObjectMetadata.tags(model.metadata(tagged)));
    model.assertRejected(Code.REFUSED, new ClusterFileChange.Purge(tagged));

    long full = model.put("b/k", Map.of("k", "v".repeat(FileVersion.MAX_METADATA_BYTES - 1)));
    model.assertRejected(Code.INVALID, new ClusterFileChange.SetObjectTags(full, tags));
    model.apply(new ClusterFileChange.SetLegalHold(full, true));
    model.apply(retain(full, COMPLIANCE, 11, false));
  }

  @Test
  void locksSurviveASnapshot() throws IOException {
    long id = model.put("b/k");
    model.apply(retain(id, COMPLIANCE, 20, false));
    var loaded = new ClusterState(ExtentGeometry.STANDARD);
    loaded.load(new ByteArrayInputStream(ModelCluster.image(model.cluster.state)));

    var purge =
        new ClusterMetadataCommand.ChangeFiles(
            0, new ClusterFileChange.Purge(id), model.now.plus(Duration.ofDays(19)));
    assertInstanceOf(ClusterMetadataCommandResult.Rejected.class, loaded.apply(purge));
  }

  private static ClusterFileChange configure(String bucket, ObjectLockConfig config) {
    return new ClusterFileChange.ConfigureObjectLock(bucket, config);
  }

  private static ClusterFileChange suspendVersioning(String bucket) {
    return new ClusterFileChange.SetProperty(S3PropertyKeys.VERSIONING + bucket, null, "0,5");
  }

  private static ClusterFileChange copy(long source, String path) {
    return new ClusterFileChange.Copy(source, path, null, FilePrecondition.NONE);
  }

  private ClusterFileChange retain(long id, ObjectRetention.Mode mode, int days, boolean bypass) {
    return new ClusterFileChange.SetRetention(id, retention(mode, days), bypass);
  }

  private ObjectRetention retention(ObjectRetention.Mode mode, int days) {
    return new ObjectRetention(mode, model.now.plus(Duration.ofDays(days)));
  }
}
