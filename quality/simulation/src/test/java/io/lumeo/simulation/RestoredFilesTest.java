package io.lumeo.simulation;

import static io.lumeo.simulation.FileRestoreFixture.SPAN;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.files.ClusterFileRecovery;
import io.lumeo.cluster.files.EtagCalculator;
import io.lumeo.cluster.files.RecoveredFile;
import io.lumeo.cluster.files.RecoveredFile.State;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.LifecycleConfig;
import io.lumeo.cluster.protocol.files.LifecycleRule;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.cluster.protocol.files.ObjectLockConfig;
import io.lumeo.cluster.protocol.files.ObjectRetention;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.cluster.protocol.files.S3ObjectMetadata;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.testing.SeededTest;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/// A restore returns all files that the backup had and the disks still hold, names the others, and
/// lets nothing expire.
class RestoredFilesTest {
  private static final int MOVED_BYTES = 3333;

  @SeededTest(seeds = 8, nightly = 100)
  void everyVersionOfTheBackupIsReadableOrNamedAsLost(Random random) throws IOException {
    new History(random).run();
  }

  @SeededTest(seeds = 1, nightly = 10)
  void otherDataWithTheSameChecksumIsNeverLinked(Random random) throws IOException {
    var it = new FileRestoreFixture(random);
    var bytes = withConstantChecksum(random);
    var deleted = it.put("deleted", withConstantChecksum(random));
    it.put("other", withConstantChecksum(random));
    var kept = it.put("kept", bytes);
    var backup = it.cluster.backUp("b", false);
    it.files.purge(deleted.id());
    it.call(new ClusterFileRequest.Collect());
    it.move(kept);
    it.restore(backup);

    var result = it.recover(false);

    assertThat(it.read(kept)).isEqualTo(bytes);
    assertThat(lostVersions(result)).containsExactly(deleted.id());
    assertThat(it.report().missingFiles()).containsExactly("deleted");
    assertThat(problems(it)).contains(ProblemCode.FILE_DATA_MISSING);
  }

  @SeededTest(seeds = 1, nightly = 10)
  void theHeaderOfARejectedUploadDoesNotHideTheSpanThatOverwroteItsData(Random random)
      throws IOException {
    var it = new FileRestoreFixture(random);
    var bytes = new byte[SPAN + 1];
    random.nextBytes(bytes);
    var file = it.put("moved", bytes);
    var backup = it.cluster.backUp("b", false);
    it.settle();
    it.put("later", new byte[1]);
    var body = new ByteArrayInputStream(new byte[SPAN / 2]);
    ClusterScenario.assertRefused(
        () -> it.files.put("later", body, 0, Map.of(), new FilePrecondition.Absent()),
        Code.STALE,
        "exists");
    it.settle();
    it.move(file);
    it.restore(backup);

    it.recover(false);

    assertThat(it.read(file)).isEqualTo(bytes);
  }

  @SeededTest(seeds = 1, nightly = 10)
  void aVolumeWithTheSameDataIsNotTakenForASegment(Random random) throws IOException {
    var it = new FileRestoreFixture(random);
    var bytes = new byte[SPAN + 1];
    Arrays.fill(bytes, (byte) 1);
    var file = it.put("image", bytes);
    var backup = it.cluster.backUp("b", false);
    it.cluster.start("gateway-1");
    it.cluster.create("copy", 1, SimulatedCluster.thin(3));
    var volume = it.cluster.attach("gateway-1", "copy");
    it.cluster.write(volume, 0, SPAN, 1);
    it.cluster.await(volume.detach());
    it.move(file);
    it.restore(backup);

    assertThat(it.recover(false).segments())
        .isNotEmpty()
        .doesNotContain(ReplicaLabel.group(ReplicaLabel.key("copy"), 0));
  }

  @SeededTest(seeds = 1, nightly = 10)
  void aFailedCopyIsNotALoss(Random random) throws IOException {
    assertSurvivesFailureOf(
        random,
        request ->
            request instanceof ClusterFileRequest.ApplyChange(_, ClusterFileChange.MoveSpan _));
  }

  @SeededTest(seeds = 1, nightly = 10)
  void anUnavailableSourceIsNotALoss(Random random) throws IOException {
    assertSurvivesFailureOf(
        random,
        request ->
            request instanceof DatanodeRequest.Read read && read.lengthBytes() == MOVED_BYTES);
  }

  @SeededTest(seeds = 1, nightly = 10)
  void anIncompleteScanIsNotALoss(Random random) throws IOException {
    // Only the segment with the moved data is that long.
    assertSurvivesFailureOf(
        random,
        request ->
            request instanceof DatanodeRequest.Read read
                && read.offset() + read.lengthBytes() > MOVED_BYTES);
  }

  @SeededTest(seeds = 1, nightly = 10)
  void aPartlyDeletedStripeDoesNotBlockRecovery(Random random) throws IOException {
    var it = new FileRestoreFixture(random);
    var bytes = SimulatedCluster.filled(SPAN / 2, 1);
    var file = putForEncoding(it, bytes);
    var backup = it.cluster.backUp("b", false);
    var segment = moveToStripe(it, file);
    long kept = requireNonNull(segment.stripe()).fragments().getFirst().pid();
    it.cluster.intercept((from, _, request, service) ->
        request instanceof DatanodeRequest.DeleteReplicas delete && delete.pids().contains(kept)
            ? ClusterException.failure(Code.FAILED, "injected")
            : service.handle(from, request));
    it.move(file);
    it.restore(backup);

    var result = it.recover(false);

    long key = ReplicaLabel.key(FileSegment.volume(segment.id()));
    assertThat(result.segments()).contains(ReplicaLabel.group(key, ReplicaLabel.FRAGMENT));
    assertThat(it.read(file)).isEqualTo(bytes);
  }

  @SeededTest(seeds = 1, nightly = 10)
  void fragmentsOnDatanodesThatAreDownAreNotALoss(Random random) throws IOException {
    var it = new FileRestoreFixture(random);
    // With four blocks, the first and last fragments of 3+1 have the sizes of 2+2.
    var bytes = new byte[3 * FileRestoreFixture.GEOMETRY.blockBytes() + 1];
    random.nextBytes(bytes);
    var file = putForEncoding(it, bytes);
    var backup = it.cluster.backUp("b", false);
    var fragments = requireNonNull(moveToStripe(it, file).stripe()).fragments();
    var nodes =
        fragments.subList(1, 3).stream().map(each -> each.current().getFirst().node()).toList();
    it.restore(backup);
    it.settle();
    nodes.forEach(it.cluster::kill);
    it.settle();

    var result = it.recoverInPlace();

    assertThat(result.files()).noneMatch(each -> each.state() == State.LOST);
    assertThat(result.problems()).anyMatch(problem -> problem.contains("start the datanodes"));
    nodes.forEach(it.cluster::start);
    it.settle();
    assertThat(it.recover(false).isComplete()).isTrue();
    assertThat(it.read(file)).isEqualTo(bytes);
  }

  @SeededTest(seeds = 1, nightly = 10)
  void aNewerUploadThatEqualsADeletedVersionIsRecovered(Random random) throws IOException {
    var it = new FileRestoreFixture(random);
    var bytes = SimulatedCluster.filled(1000, 1);
    it.put("k", bytes);
    it.files.delete("k", FilePrecondition.NONE);
    var backup = it.cluster.backUp("b", false);
    it.settle();
    it.move(it.put("k", bytes));
    it.restore(backup);

    assertThat(it.recover(false).files())
        .map(RecoveredFile::state)
        .containsExactlyInAnyOrder(State.RELINKED, State.RECOVERED);
    assertThat(it.read(it.files.head("lost+found/k").orElseThrow())).isEqualTo(bytes);
  }

  @SeededTest(seeds = 1, nightly = 10)
  void relinkingLeavesTheReserveAndNamesTheMissingSpace(Random random) throws IOException {
    var it = new FileRestoreFixture(random, 40);
    var bytes = new byte[30 * (int) FileRestoreFixture.GEOMETRY.extentBytes()];
    random.nextBytes(bytes);
    var file = it.put("large", bytes);
    var backup = it.cluster.backUp("b", false);
    for (var segment : it.segments(file)) {
      it.cluster.await(it.client.rewrite(segment.id()));
      it.files.collect((_, _) -> {});
      it.cluster.run(Duration.ofSeconds(3));
    }
    it.settle();
    it.restore(backup);

    var result = it.recoverInPlace();
    it.settle();

    assertThat(lostVersions(result)).isEmpty();
    assertThat(result.problems()).singleElement().asString().contains("MiB more", "add a disk");
    assertThat(it.cluster.state().freeBytes(false).values()).allMatch(free -> free >= -2 * SPAN);

    it.cluster.start("datanode-5");
    it.cluster.start("datanode-6");
    it.cluster.start("datanode-7");
    it.settle();
    assertThat(it.recover(false).isComplete()).isTrue();
    assertThat(it.read(file)).isEqualTo(bytes);
  }

  @SeededTest(seeds = 1, nightly = 10)
  void unlinkedVersionsAreNotMissing(Random random) throws IOException {
    var it = new FileRestoreFixture(random);
    var before = it.put("before", new byte[1]);
    var after = it.put("after", new byte[2]);
    it.files.purge(before.id());
    var backup = it.cluster.backUp("b", false);
    it.files.purge(after.id());
    it.settle();
    it.settle();
    it.restore(backup);
    assertThat(it.cluster.state().namespace().unlinked(0, Long.MAX_VALUE))
        .containsExactly(before.id());
    assertThat(it.report().missingFiles()).containsExactly("after");
    assertThat(lostVersions(it.recover(false))).containsExactly(after.id());

    it.files.purge(after.id());

    assertThat(it.report().missingFiles()).isEmpty();
    assertThat(it.recover(false).files()).isEmpty();
    assertThat(problems(it)).doesNotContain(ProblemCode.FILE_DATA_MISSING);
  }

  @SeededTest(seeds = 1, nightly = 10)
  void nothingExpiresUntilAnAdministratorConfirms(Random random) throws IOException {
    var it = new FileRestoreFixture(random);
    var brief = Duration.ofSeconds(20);
    it.files.setRule(new DirectoryStorageRule("", Duration.ZERO, brief, RedundancyPolicy.DEFAULT));
    it.files.setRule(new DirectoryStorageRule("locked/", brief, brief, RedundancyPolicy.DEFAULT));
    it.files.apply(
        new ClusterFileChange.ConfigureObjectLock("locked", new ObjectLockConfig(null, 0, 0)));
    var locked = it.put("locked/a", new byte[1]);
    var current = it.put("locked/a", new byte[2]);
    it.files.apply(retain(locked, brief));
    it.put("trash", new byte[3]);
    it.files.delete("trash", FilePrecondition.NONE);
    var all = new LifecycleRule.Filter("", new TreeMap<>(), null, null, false);
    var rule =
        new LifecycleRule(
            "r",
            true,
            all,
            0,
            it.put("logs/a", new byte[4]).modifiedAt().plus(brief),
            false,
            0,
            0,
            0);
    it.files.apply(
        new ClusterFileChange.ConfigureLifecycle("logs", new LifecycleConfig(List.of(rule))));
    var versions = it.versions();
    it.restore(it.cluster.backUp("b", false));
    it.cluster.run(brief.multipliedBy(2));
    it.cluster.restart(it.cluster.leader());

    it.files.collect((_, _) -> {});
    for (var change :
        List.of(
            new ClusterFileChange.ExpireObject("logs/a"),
            new ClusterFileChange.ExpireVersions(""),
            new ClusterFileChange.AbortUpload(it.files.beginUpload("parts", Map.of()).id(), true),
            new ClusterFileChange.Purge(locked.id()),
            new ClusterFileChange.SetRetention(locked.id(), null, false))) {
      ClusterScenario.assertRefused(
          () -> it.cluster.await(it.client.change(change)), Code.REFUSED, "expiry is paused");
    }
    assertThat(it.versions()).isEqualTo(versions);
    assertThat(problems(it)).contains(ProblemCode.EXPIRY_PAUSED);

    it.files.apply(retain(locked, Duration.ofDays(1)));
    it.call(new ClusterAdminRequest.ResumeExpiry());
    it.cluster.restart(it.cluster.leader());

    it.cluster.runUntil("the others expire", () -> it.cluster.state().files().versionCount() == 2);
    assertThat(it.versions()).map(FileVersion::id).containsExactly(current.id(), locked.id());
    assertThat(problems(it)).doesNotContain(ProblemCode.EXPIRY_PAUSED);
  }

  private static FileVersion putForEncoding(FileRestoreFixture it, byte[] bytes)
      throws IOException {
    var coding = new RedundancyPolicy.ErasureCoding(3, 1, Duration.ZERO, 0);
    it.files.setRule(
        new DirectoryStorageRule(
            "", Duration.ofDays(1), Duration.ofDays(1), new RedundancyPolicy(3, coding)));
    return it.put("coded", bytes);
  }

  private static FileSegment moveToStripe(FileRestoreFixture it, FileVersion file)
      throws IOException {
    it.move(file);
    it.call(new ClusterFileRequest.SealForEncoding());
    it.settle();
    return it.segments(file).getFirst();
  }

  /// Recovers a newer upload in place while the version that it replaces cannot be relinked.
  private static void assertSurvivesFailureOf(Random random, Predicate<ClusterRequest<?>> fails)
      throws IOException {
    var it = new FileRestoreFixture(random);
    var bytes = SimulatedCluster.filled(MOVED_BYTES, 1);

    var old = it.put("k", bytes);
    var backup = it.cluster.backUp("b", false);
    it.move(old);
    // Another policy puts the newer upload into its own segment.
    it.files.setRule(
        new DirectoryStorageRule(
            "", Duration.ofDays(1), Duration.ofDays(1), new RedundancyPolicy(2, null)));
    var newer = it.put("k", new byte[1]);
    it.settle();
    it.restore(backup);

    it.cluster.intercept((from, _, request, service) ->
        fails.test(request)
            ? ClusterException.failure(Code.FAILED, "injected")
            : service.handle(from, request));
    var result = it.recoverInPlace();
    it.cluster.intercept((from, _, request, service) -> service.handle(from, request));

    assertThat(result.isComplete()).as("%s", result).isFalse();
    assertThat(result.files()).noneMatch(file -> file.state() == State.LOST);
    assertThat(it.files.head("k").orElseThrow().etag()).isEqualTo(newer.etag());
    assertThat(it.recoverInPlace().isComplete()).isTrue();
    assertThat(
            it.read(it.files.head("lost+found/earlier-%s/k".formatted(old.etag())).orElseThrow()))
        .isEqualTo(bytes);
  }

  private static ClusterFileChange.SetRetention retain(FileVersion file, Duration time) {
    return new ClusterFileChange.SetRetention(
        file.id(),
        new ObjectRetention(ObjectRetention.Mode.COMPLIANCE, file.modifiedAt().plus(time)),
        false);
  }

  private static List<ProblemCode> problems(FileRestoreFixture it) throws IOException {
    return it.call(new ClusterAdminRequest.GetStatus(false)).problems().stream()
        .map(Problem::code)
        .toList();
  }

  private static List<Long> lostVersions(ClusterFileRecovery.Result result) {
    return result.files().stream()
        .filter(file -> file.state() == State.LOST && file.version() != 0)
        .map(RecoveredFile::version)
        .toList();
  }

  /// All data that ends with its own CRC has the same CRC.
  private static byte[] withConstantChecksum(Random random) {
    var bytes = ByteBuffer.allocate(Long.BYTES).putLong(random.nextLong()).array();
    var crc = new CRC32C();
    crc.update(bytes);
    return ByteBuffer.allocate(12)
        .order(ByteOrder.LITTLE_ENDIAN)
        .put(bytes)
        .putInt((int) crc.getValue())
        .array();
  }

  /// Random changes before and after a backup, and then a restore.
  private static final class History {
    private static final List<String> BUCKETS = List.of("plain/", "locked/", "coded/");

    private final Random random;
    private final FileRestoreFixture it;
    private final Map<String, byte[]> contentByEtag = new HashMap<>();

    History(Random random) throws IOException {
      this.random = random;
      it = new FileRestoreFixture(random);
      var coding = new RedundancyPolicy.ErasureCoding(random.nextInt(2, 4), 1, Duration.ZERO, 0);
      it.files.setRule(
          new DirectoryStorageRule(
              "coded/", Duration.ofDays(1), Duration.ofDays(1), new RedundancyPolicy(3, coding)));
      it.files.enableVersioning("locked");
      it.files.apply(
          new ClusterFileChange.ConfigureObjectLock(
              "locked", new ObjectLockConfig(ObjectRetention.Mode.COMPLIANCE, 1, 0)));
    }

    void run() throws IOException {
      it.put("locked/first", content(size()));
      long upload = it.files.beginUpload("plain/unfinished", Map.of()).id();
      var partBytes = content(size());
      var part = it.files.putPart(upload, 1, new ByteArrayInputStream(partBytes), () -> "");
      for (int step = 0; step < 16; step++) {
        if (random.nextInt(3) == 0) {
          change();
        } else {
          create();
        }
      }
      if (random.nextBoolean()) {
        it.files.removeRule("coded/");
      }
      if (random.nextBoolean()) {
        it.call(new ClusterFileRequest.Collect());
      }
      // Compaction also moves the data of unlinked versions, which then looks like a newer upload.
      boolean hasUnlinked = !it.cluster.state().namespace().unlinked(0, Long.MAX_VALUE).isEmpty();
      var backedUp = it.versions();
      var moving = it.client.rewrite(pick(it.segments(anyFile())).id());
      it.cluster.run(Duration.ofMillis(random.nextInt(30)));
      var backup = it.cluster.backUp("b", false);
      it.cluster.await(moving);
      boolean uploads = random.nextBoolean();
      for (int step = 0; step < 20; step++) {
        if (uploads && random.nextInt(3) == 0) {
          create();
        } else {
          change();
        }
      }
      it.cluster.await(it.client.release());
      it.cluster.run(Duration.ofMillis(random.nextInt(20_000)));
      var surviving = it.versions().stream().map(FileVersion::id).toList();

      for (int restores = random.nextInt(1, 3); restores > 0; restores--) {
        it.restore(backup);
        var result = recover(backedUp, surviving);
        assertThat(
                uploads
                    || hasUnlinked
                    || !lostVersions(result).isEmpty()
                    || it.versions().equals(backedUp))
            .as("moved data creates no new files: %s", result)
            .isTrue();
        discard(result);
        for (var file : backedUp) {
          if (!file.deleteMarker() && !lostVersions(result).contains(file.id())) {
            assertThat(it.read(file)).as("%s", file).isEqualTo(contentByEtag.get(file.etag()));
          }
        }
        assertThat(
                it.read(
                    it.files.completeUpload(
                        upload, List.of(part), Map.of(), FilePrecondition.NONE)))
            .isEqualTo(partBytes);
      }
    }

    private ClusterFileRecovery.Result recover(List<FileVersion> backedUp, List<Long> surviving)
        throws IOException {
      var planned = it.recover(true);
      assertThat(it.versions()).isEqualTo(backedUp);
      var result = it.recover(false);
      var versions = it.versions();
      assertThat(versions).containsAll(backedUp);
      assertThat(lostVersions(result))
          .as("%s", result)
          .doesNotContainAnyElementsOf(surviving)
          .isEqualTo(lostVersions(planned))
          .isEqualTo(lostVersions(it.recover(false)));
      assertThat(it.versions()).as("after a second run").isEqualTo(versions);
      var lost = backedUp.stream().filter(file -> lostVersions(result).contains(file.id()));
      assertThat(Set.copyOf(it.report().missingFiles()))
          .isEqualTo(lost.map(FileVersion::path).collect(Collectors.toSet()));
      return result;
    }

    private void discard(ClusterFileRecovery.Result result) throws IOException {
      for (long id : lostVersions(result)) {
        it.files.purge(id);
      }
      for (var segment : result.segments()) {
        it.call(new ClusterAdminRequest.Discard(segment));
      }
      it.settle();
      assertThat(problems(it)).as("%s", it.report()).containsExactly(ProblemCode.EXPIRY_PAUSED);
    }

    private void create() throws IOException {
      var path = pick(BUCKETS) + random.nextInt(3);
      switch (random.nextInt(5)) {
        case 0 -> it.files.copy(anyFile().id(), path, null, FilePrecondition.NONE);
        case 1, 2 -> putParts(path);
        default -> it.put(path, content(size()));
      }
    }

    private void change() throws IOException {
      var file = anyFile();
      switch (random.nextInt(8)) {
        case 0 -> it.files.delete(file.path(), FilePrecondition.NONE);
        case 1 -> {
          if (!file.path().startsWith("locked/")) {
            it.files.purge(file.id());
          }
        }
        case 2 -> {
          it.cluster.await(it.client.release());
          it.call(new ClusterFileRequest.SealForEncoding());
          it.settle();
        }
        case 3 -> it.files.collect((_, _) -> {});
        default -> it.cluster.await(it.client.rewrite(pick(it.segments(file)).id()));
      }
    }

    /// Equal parts have no record of their sizes, as if the metadata had been replaced.
    private void putParts(String path) throws IOException {
      long upload = it.files.beginUpload(path, Map.of()).id();
      int equalBytes = random.nextBoolean() ? size() : 0;
      var parts = new ArrayList<MultipartUpload.Part>();
      var whole = new ByteArrayOutputStream();
      var sizes = new StringJoiner(",");
      for (int left = random.nextInt(1, 4); left > 0; left--) {
        var bytes = content(equalBytes == 0 ? size() : equalBytes);
        parts.add(
            it.files.putPart(upload, parts.size() + 1, new ByteArrayInputStream(bytes), () -> ""));
        whole.writeBytes(bytes);
        sizes.add("1*" + bytes.length);
      }
      var metadata =
          equalBytes == 0
              ? Map.of(S3ObjectMetadata.PART_SIZES, sizes.toString())
              : Map.<String, String>of();
      contentByEtag.put(
          it.files.completeUpload(upload, parts, metadata, FilePrecondition.NONE).etag(),
          whole.toByteArray());
    }

    private int size() {
      return pick(
          List.of(
              random.nextInt(1, 100),
              random.nextInt(1, SPAN / 4),
              random.nextInt(1, 2 * SPAN),
              SPAN * random.nextInt(1, 3)));
    }

    private byte[] content(int sizeBytes) throws IOException {
      var bytes = new byte[sizeBytes];
      if (random.nextInt(6) > 0) {
        random.nextBytes(bytes);
      }
      contentByEtag.put(EtagCalculator.of(new ByteArrayInputStream(bytes)), bytes);
      return bytes;
    }

    private FileVersion anyFile() throws IOException {
      return pick(it.versions().stream().filter(file -> !file.deleteMarker()).toList());
    }

    private <T> T pick(List<T> items) {
      return items.get(random.nextInt(items.size()));
    }
  }
}
