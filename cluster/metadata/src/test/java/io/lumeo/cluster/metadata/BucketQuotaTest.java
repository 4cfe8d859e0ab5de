package io.lumeo.cluster.metadata;

import static io.lumeo.cluster.protocol.files.FilePrecondition.NONE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.files.BucketQuota;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import io.lumeo.testing.SeededTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests the quota of the bucket `b`. The invariant checker recounts it after each change.
class BucketQuotaTest {
  private final FileModelCluster model = new FileModelCluster();
  private long segment;
  private long epoch;
  private int end;

  @BeforeEach
  void openSegment() {
    model.upgrade();
    segment = model.apply(new ClusterFileChange.CreateSegment(RedundancyPolicy.DEFAULT));
    model.cluster.apply(
        new ClusterMetadataCommand.GrantLease(FileSegment.volume(segment), "g", "g:1", 1, segment));
    epoch = model.cluster.state.lastCommandIndex();
  }

  @Test
  void aFullBucketAcceptsOnlyChangesThatDoNotGrowIt() {
    long first = model.apply(put("b/1", 600));
    setQuota(1000);
    model.apply(put("b/2", 400));

    model.assertRejected(Code.REFUSED, put("b/3", 1));
    model.assertRejected(Code.REFUSED, new ClusterFileChange.Copy(first, "b/3", null, NONE));
    model.apply(put("bb/3", 1));
    model.apply(put("b/2", 400));
    model.delete("b/1");
    model.apply(put("b/3", 600));
    assertEquals(new BucketQuota(1000, 1000, null), quota());
  }

  @Test
  void oldVersionsAndPartsCount() {
    model.apply(new ClusterFileChange.EnableVersioning("b"));
    setQuota(1000);
    model.apply(put("b/k", 400));
    model.apply(put("b/k", 400));
    long upload = model.apply(new ClusterFileChange.BeginUpload("b/k", new TreeMap<>()));
    long part = model.apply(new ClusterFileChange.PutPart(upload, 1, content(200), ""));

    model.assertRejected(Code.REFUSED, new ClusterFileChange.PutPart(upload, 2, content(1), ""));
    model.apply(
        new ClusterFileChange.CompleteUpload(upload, List.of(1), part, "e", new TreeMap<>(), NONE));
    assertEquals(1000, quota().usedBytes());
  }

  @Test
  void changesDuringTheFirstCountAreCountedOnce() {
    long source = model.apply(put("source", 10));
    model.applyAll(
        IntStream.range(10_000, 16_000)
            .mapToObj(it -> new ClusterFileChange.Copy(source, "b/" + it, null, NONE)));
    setQuota(1 << 20);
    assertNotNull(quota().countedThrough());

    List.of("b/10000", "b/15000", "b/15999").forEach(model::delete);
    model.apply(put("b/0", 1));
    model.apply(put("b/z", 2));
    setQuota(1 << 20);
    assertEquals(new BucketQuota(1 << 20, 59_973, null), quota());
  }

  @Test
  void settingsEndWithTheirBucket() {
    setQuota(1000);
    model.apply(new ClusterFileChange.SetPublicPrefixes("b", List.of("")));
    model.apply(new ClusterFileChange.EndVersioning("b"));

    assertTrue(model.files().property(S3PropertyKeys.QUOTA + "b").isEmpty());
    assertTrue(model.files().property(S3PropertyKeys.PUBLIC + "b").isEmpty());
  }

  @Test
  void olderMastersNeverReceiveTheSettings() {
    for (var change :
        List.<ClusterFileChange>of(
            new ClusterFileChange.SetBucketQuota("b", 1),
            new ClusterFileChange.SetPublicPrefixes("b", List.of()))) {
      var command = new ClusterMetadataCommand.ChangeFiles(0, change, model.now);
      assertEquals(new ProtocolVersion(1, 5), ClusterMetadataCommandCodec.requiredVersion(command));
    }
  }

  @SeededTest(seeds = 10)
  void usageEqualsARecountAfterRandomChanges(Random random) {
    var ids = new ArrayList<>(List.of(0L));
    long upload = 0;
    for (int step = 0; step < 200; step++) {
      if (step == 30) {
        setQuota(2000);
      }
      var path = List.of("b/1", "b/2", "b/v/1", "b/v/2", "b0").get(random.nextInt(5));
      long id = ids.get(Math.max(0, ids.size() - 1 - random.nextInt(8)));
      var change =
          switch (random.nextInt(12)) {
            case 0, 1 -> new ClusterFileChange.Delete(path, NONE);
            case 2 -> new ClusterFileChange.Restore(path);
            case 3 -> new ClusterFileChange.Copy(id, path, null, NONE);
            case 4 -> new ClusterFileChange.Purge(id);
            case 5 ->
                new ClusterFileChange.SetRule(
                    new DirectoryStorageRule(
                        random.nextBoolean() ? "b/" : "b/v/",
                        Duration.ofDays(random.nextInt(2)),
                        Duration.ofDays(random.nextInt(2)),
                        RedundancyPolicy.DEFAULT,
                        List.of()));
            case 6 -> new ClusterFileChange.BeginUpload(path, new TreeMap<>());
            case 7 -> new ClusterFileChange.PutPart(upload, 1 + random.nextInt(2), content(70), "");
            default -> put(path, 1 + random.nextInt(300));
          };
      if (model.cluster.state.apply(new ClusterMetadataCommand.ChangeFiles(0, change, model.now))
          instanceof ClusterMetadataCommandResult.Applied applied) {
        ids.add(applied.pid());
        upload = change instanceof ClusterFileChange.BeginUpload ? applied.pid() : upload;
      }
      assertEquals(List.of(), model.cluster.state.invariantViolations(), change::toString);
      model.collectAfter(Duration.ofHours(random.nextInt(4)));
    }
    assertNull(quota().countedThrough());
  }

  private void setQuota(long limitBytes) {
    model.apply(new ClusterFileChange.SetBucketQuota("b", limitBytes));
  }

  private BucketQuota quota() {
    var stored = model.files().property(S3PropertyKeys.QUOTA + "b").orElseThrow();
    return S3PropertyKeys.decode(stored, BucketQuota.class);
  }

  private ClusterFileChange put(String path, int sizeBytes) {
    return new ClusterFileChange.Put(path, content(sizeBytes), new TreeMap<>(), NONE);
  }

  private ClusterFileChange.UploadContent content(int sizeBytes) {
    var span = new FileSpan(segment, end, sizeBytes, List.of(-1));
    end += sizeBytes;
    return new ClusterFileChange.UploadContent(
        0, 0, new ClusterFileChange.WrittenSpan(span, epoch), "etag");
  }
}
