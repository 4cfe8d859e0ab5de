package io.lumeo.cluster.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.ClusterFileStats;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileListingQuery.Scope;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.testing.Nightly;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Tests the file metadata commands. After each command, [ModelCluster] checks the invariants and
/// that a rejection had no effect.
class FileMetadataViewTest {

  private static final Duration HOUR = Duration.ofHours(1);
  private static final SortedMap<String, String> NO_METADATA = Collections.emptySortedMap();

  private final ModelCluster cluster = ModelCluster.of(ExtentGeometry.STANDARD, 3, 100);
  private Instant now = Instant.EPOCH;
  private long changes;
  private long segment;
  private long epoch;
  private int end;

  FileMetadataViewTest() {
    newSegment();
  }

  @Test
  void enablingVersioningNeverShortensRetention() {
    rule("brief/", HOUR, HOUR);
    var before = files().rules();
    apply(new ClusterFileChange.EnableVersioning("brief"));
    apply(new ClusterFileChange.EndVersioning("brief"));
    refuse(Code.INVALID, new ClusterFileChange.EnableVersioning("brief/part"));
    assertEquals(before, files().rules());

    apply(new ClusterFileChange.EnableVersioning("bucket"));
    long version = put("bucket/a");
    long marker = apply(new ClusterFileChange.Delete("bucket/a", FilePrecondition.NONE));
    apply(new ClusterFileChange.EndVersioning("bucket"));
    assertEquals(
        DirectoryStorageRule.FOREVER,
        DirectoryStorageRule.of("bucket/a", files().rules()).keepVersions());

    apply(new ClusterFileChange.Purge(version));
    apply(new ClusterFileChange.Purge(marker));
    apply(new ClusterFileChange.EndVersioning("bucket"));
    assertEquals(before, files().rules());
  }

  @Test
  void withoutMemoryNewFilesAreRefusedUntilOldOnesAreDeleted() {
    var value = "x".repeat(20_000);
    var versions = new ArrayList<Long>();
    for (int key = 0; files().memoryRatio() < 0.9999; key++) {
      applyUnchecked(command(new ClusterFileChange.SetProperty("filler/" + key, null, value)));
    }
    while (files().memoryRatio() < 1) {
      versions.add(
          applyUnchecked(command(putting("old/" + versions.size(), FilePrecondition.NONE))));
    }

    var refused = cluster.state.apply(command(putting("new", FilePrecondition.NONE)));
    assertEquals(
        Code.NO_SPACE,
        assertInstanceOf(ClusterMetadataCommandResult.Rejected.class, refused).code());

    applyUnchecked(
        command(new ClusterFileChange.SetProperty("filler/0", value, value.substring(1))));
    applyUnchecked(command(new ClusterFileChange.Delete("old/0", FilePrecondition.NONE)));
    versions.forEach(version -> applyUnchecked(command(new ClusterFileChange.Purge(version))));
    applyUnchecked(command(putting("new", FilePrecondition.NONE)));
  }

  @Test
  void retentionFollowsLongestPrefix() {
    rule("a/", HOUR, HOUR.multipliedBy(3));
    rule("a/b", Duration.ZERO, Duration.ZERO);
    for (var path : List.of("a/b", "a/c")) {
      put(path);
      put(path);
      apply(new ClusterFileChange.Delete(path, FilePrecondition.NONE));
    }
    assertEquals(List.of("a/c", "a/c", "a/c"), list(Scope.VERSIONS, "", "", 10));

    expireAfter(HOUR.minusMillis(1));
    assertEquals(3, files().versionCount());
    expireAfter(Duration.ofMillis(1));
    assertEquals(2, files().versionCount());
    assertEquals(List.of("a/c"), list(Scope.TRASH, "", "", 10));
    expireAfter(HOUR.multipliedBy(2));

    assertEquals(0, files().versionCount());
    assertEquals(new ClusterFileStats(0, 0, 0, 0, 1, 0, 40, 0, 0), files().totals());
    refuse(Code.NOT_FOUND, new ClusterFileChange.Restore("a/c"));
  }

  @Test
  void deletedFileReappearsOnlyWhenRestored() {
    rule("", DirectoryStorageRule.FOREVER, Duration.ZERO);
    long first = put("f");
    long second = put("f");
    rule("", Duration.ZERO, Duration.ZERO);
    apply(new ClusterFileChange.Delete("f", FilePrecondition.NONE));
    assertTrue(namespace().head("f").orElseThrow().deleteMarker());
    assertTrue(namespace().version(second).isEmpty());

    assertEquals(first, apply(new ClusterFileChange.Restore("f")));

    assertEquals(List.of("f"), list(Scope.CURRENT, "", "", 10));
    refuse(Code.ALREADY_EXISTS, new ClusterFileChange.Restore("f"));
  }

  @Test
  void pagedListingMatchesNaiveListing() {
    rule("", HOUR, HOUR);
    var random = new Random(1);
    var names = List.of("a", "b", "/", "/", "\uFF5E", "\uD83D\uDE00");
    var versions = new TreeMap<String, List<Boolean>>(FileMetadataViewTest::byUtf8);
    for (int count = 0; count < 100; count++) {
      var path =
          random.ints(1 + random.nextInt(3), 0, 6).mapToObj(names::get).reduce("", String::concat);
      boolean deleted = random.nextInt(3) == 0;
      var _ =
          deleted ? apply(new ClusterFileChange.Delete(path, FilePrecondition.NONE)) : put(path);
      versions.computeIfAbsent(path, _ -> new ArrayList<>()).add(deleted);
    }
    for (var scope : Scope.values()) {
      for (var prefix : List.of("", "a", "/", "b/")) {
        for (var delimiter : List.of("", "/", "a/")) {
          var expected = naive(versions, scope, prefix, delimiter);
          for (int limit : new int[] {1, 2, 7, 1000}) {
            assertEquals(expected, list(scope, prefix, delimiter, limit));
          }
        }
      }
    }
  }

  @Test
  void changesAreIdempotentAndEnforcePreconditions() {
    var command = command(putting("f", new FilePrecondition.Absent()));
    var made = cluster.apply(command).pids();
    assertEquals(made, cluster.apply(command).pids());

    refuse(Code.STALE, putting("f", new FilePrecondition.Absent()));
    refuse(Code.STALE, putting("f", new FilePrecondition.HasEtag("other")));
    refuse(Code.NOT_FOUND, putting("g", new FilePrecondition.HasEtag("other")));
    refuse(Code.INVALID, putting("", FilePrecondition.NONE));
    refuse(Code.INVALID, putting("é".repeat(513), FilePrecondition.NONE));
  }

  @Test
  void onlyLatestWriterCanCommitSpanIntoFreeSpace() {
    put("f");
    end = 5;
    refuse(Code.INVALID, putting("overlapping", FilePrecondition.NONE));
    var late = putting("late", FilePrecondition.NONE);
    refuse(Code.BUSY, new ClusterFileChange.SealSegment(segment));
    endLease();
    attach();
    refuse(Code.LEASE_LOST, late);
    endLease();
    apply(new ClusterFileChange.SealSegment(segment));

    refuse(Code.LEASE_LOST, putting("sealed", FilePrecondition.NONE));
    refuse(Code.BUSY, new ClusterFileChange.DropSegment(segment));
    cluster.assertRejected(
        Code.INVALID, new ClusterVolumeChange.Delete(FileSegment.volume(segment)));
  }

  @Test
  void anUploadIsAbortedAWeekAfterItsLastPart() {
    long upload = apply(new ClusterFileChange.BeginUpload("f", NO_METADATA));
    now = now.plus(MultipartUpload.IDLE_TIMEOUT);
    apply(new ClusterFileChange.PutPart(upload, 1, content(10), ""));
    now = now.plus(MultipartUpload.IDLE_TIMEOUT);
    assertEquals(List.of(), files().idleUploads(now));
    apply(new ClusterFileChange.AbortUpload(upload, true));
    assertEquals(10, files().totals().liveBytes());

    now = now.plusSeconds(1);
    assertEquals(List.of(upload), files().idleUploads(now));
    apply(new ClusterFileChange.AbortUpload(upload, true));

    assertEquals(0, files().totals().liveBytes());
  }

  @Test
  void snapshotPreservesAllFileMetadata() throws IOException {
    long first = put("f");
    apply(
        new ClusterFileChange.Copy(
            first, "copy", new TreeMap<>(Map.of("k", "v")), FilePrecondition.NONE));
    apply(new ClusterFileChange.Delete("f", FilePrecondition.NONE));
    apply(new ClusterFileChange.AppendSpan(7, 0, written(10)));
    long upload = apply(new ClusterFileChange.BeginUpload("u", NO_METADATA));
    apply(new ClusterFileChange.PutPart(upload, 3, content(10), "sum"));
    apply(new ClusterFileChange.SetProperty("key", null, "value"));
    rule("r/", HOUR, HOUR);
    long sealed = segment;
    endLease();
    apply(new ClusterFileChange.SealSegment(sealed));
    newSegment();
    apply(new ClusterFileChange.MoveSpan(sealed, 0, written(10)));

    var image = ModelCluster.image(cluster.state);
    var loaded = new ClusterState(ExtentGeometry.STANDARD);
    loaded.load(new ByteArrayInputStream(image));

    assertArrayEquals(image, ModelCluster.image(loaded));
    assertEquals(List.of(), loaded.invariantViolations());
    assertEquals(files().totals(), loaded.files().totals());
    assertEquals(namespace().head("copy"), loaded.namespace().head("copy"));
    assertEquals(
        segment, loaded.namespace().locate(first, 0).orElseThrow().spans().getFirst().segment());
  }

  private static List<String> naive(
      SortedMap<String, List<Boolean>> versions, Scope scope, String prefix, String delimiter) {
    var rows = new ArrayList<String>();
    versions.forEach((path, deleted) -> {
      int count =
          switch (scope) {
            case CURRENT -> deleted.getLast() ? 0 : 1;
            case TRASH -> deleted.getLast() && deleted.contains(false) ? 1 : 0;
            case VERSIONS -> deleted.size();
          };
      int at = delimiter.isEmpty() ? -1 : path.indexOf(delimiter, prefix.length());
      var directory = at < 0 ? "" : path.substring(0, at + delimiter.length());
      if (path.startsWith(prefix) && at < 0) {
        rows.addAll(Collections.nCopies(count, path));
      } else if (path.startsWith(prefix) && count > 0 && !rows.contains(directory)) {
        rows.add(directory);
      }
    });
    return rows;
  }

  @Test
  void everyByteOfALargeFileIsLocated() {
    requireLocated(largeFile(300), 300);
  }

  @Test
  @Nightly
  void createsLoadsLocatesAndDeletesTwoTerabyteFile() {
    int spans = 2 << 17;
    long id = largeFile(spans);

    requireLocated(id, spans);
    assertEquals(2L << 40, namespace().version(id).orElseThrow().sizeBytes());
    assertEquals(List.of(), cluster.state.invariantViolations());

    applyUnchecked(command(new ClusterFileChange.Purge(id)));
    for (var each : files().unsealedSegments()) {
      applyUnchecked(command(new ClusterFileChange.DropSegment(each.segment().id())));
    }
    assertTrue(files().isEmpty());
  }

  @Test
  void theLastCommandOfAnUploadWithAllItsPartsFitsTheLog() {
    var numbers = IntStream.rangeClosed(1, MultipartUpload.MAX_PARTS).boxed().toList();
    var metadata = new TreeMap<>(Map.of("k", "v".repeat(FileVersion.MAX_METADATA_BYTES - 1)));
    var complete =
        new ClusterFileChange.CompleteUpload(1, numbers, 1, "", metadata, FilePrecondition.NONE);

    assertTrue(
        ClusterMetadataCommandCodec.encode(command(complete)).length
            < ReplicatedLog.MAX_COMMAND_BYTES - 2048);
  }

  /// Creates a file of full spans in unleased segments.
  private long largeFile(int spans) {
    int spanBytes = FileSpan.maxBytes(ExtentGeometry.STANDARD);
    for (int index = 0; index < spans; index++) {
      if (end == ExtentGeometry.STANDARD.extentBytes()) {
        endLease();
        newSegment();
      }
      var span = new FileSpan(segment, end, spanBytes, Collections.nCopies(8, index));
      end += spanBytes;
      applyUnchecked(
          command(
              new ClusterFileChange.AppendSpan(
                  1, index, new ClusterFileChange.WrittenSpan(span, epoch))));
    }
    endLease();
    var content = new ClusterFileChange.UploadContent(1, spans, null, "");
    return applyUnchecked(
        command(new ClusterFileChange.Put("large", content, NO_METADATA, FilePrecondition.NONE)));
  }

  private void requireLocated(long id, int spans) {
    long spanBytes = FileSpan.maxBytes(ExtentGeometry.STANDARD);
    for (int index : List.of(0, 1, 127, 128, 129, 255, 256, spans - 1)) {
      for (long position : List.of(index * spanBytes, (index + 1) * spanBytes - 1)) {
        var page = namespace().locate(id, position).orElseThrow();
        assertEquals(index * spanBytes, page.position());
        assertEquals(index, page.spans().getFirst().checksums().getFirst());
      }
    }
    assertEquals(List.of(), namespace().locate(id, spans * spanBytes).orElseThrow().spans());
  }

  private List<String> list(Scope scope, String prefix, String delimiter, int limit) {
    var rows = new ArrayList<String>();
    for (var query = new FileListingQuery(scope, prefix, delimiter, "", 0, limit);
        query != null; ) {
      var page = namespace().list(query);
      var paths =
          Stream.concat(page.files().stream().map(FileVersion::path), page.directories().stream());
      rows.addAll(paths.sorted(FileMetadataViewTest::byUtf8).toList());
      assertFalse(page.files().size() + page.directories().size() > limit);
      query = page.next();
    }
    return rows;
  }

  private static int byUtf8(String one, String other) {
    return Arrays.compareUnsigned(one.getBytes(UTF_8), other.getBytes(UTF_8));
  }

  private void expireAfter(Duration time) {
    now = now.plus(time);
    apply(new ClusterFileChange.ExpireVersions(""));
  }

  private void rule(String prefix, Duration versions, Duration trash) {
    apply(
        new ClusterFileChange.SetRule(
            new DirectoryStorageRule(prefix, versions, trash, RedundancyPolicy.DEFAULT)));
  }

  private long put(String path) {
    return apply(putting(path, FilePrecondition.NONE));
  }

  private ClusterFileChange putting(String path, FilePrecondition precondition) {
    return new ClusterFileChange.Put(path, content(10), NO_METADATA, precondition);
  }

  private ClusterFileChange.UploadContent content(int sizeBytes) {
    return new ClusterFileChange.UploadContent(
        0, 0, written(sizeBytes), "0123456789abcdef0123456789abcdef");
  }

  private ClusterFileChange.WrittenSpan written(int sizeBytes) {
    end += sizeBytes;
    return new ClusterFileChange.WrittenSpan(
        new FileSpan(segment, end - sizeBytes, sizeBytes, List.of(-1)), epoch);
  }

  private void newSegment() {
    segment =
        applyUnchecked(command(new ClusterFileChange.CreateSegment(RedundancyPolicy.DEFAULT)));
    end = 0;
    attach();
  }

  private void attach() {
    epoch =
        applyUnchecked(
            new ClusterMetadataCommand.GrantLease(
                FileSegment.volume(segment), "g", "g:1", 1, ++changes));
  }

  private void endLease() {
    applyUnchecked(new ClusterMetadataCommand.EndLease(FileSegment.volume(segment), epoch));
  }

  /// Applies a command without the invariant check, which scans the entire state.
  private long applyUnchecked(ClusterMetadataCommand command) {
    return assertInstanceOf(
            ClusterMetadataCommandResult.Applied.class, cluster.state.apply(command))
        .commandIndex();
  }

  private long apply(ClusterFileChange change) {
    return cluster.apply(command(change)).pid();
  }

  private void refuse(Code code, ClusterFileChange change) {
    cluster.assertRejected(code, command(change));
  }

  private ClusterMetadataCommand command(ClusterFileChange change) {
    return new ClusterMetadataCommand.ChangeFiles(++changes, change, now);
  }

  private FileMetadataView files() {
    return cluster.state.files();
  }

  private FileNamespace namespace() {
    return cluster.state.namespace();
  }
}
