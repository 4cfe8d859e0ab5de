package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.common.Sha256;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/// A fixed sequence of the file commands of protocol 1.1, many of them invalid. It runs into the
/// memory limit again and again. `files-1.1.txt` depends on every detail.
final class FileHistory {
  static final MetadataLimits LIMITS = new MetadataLimits(1000, 1000, 24_000);

  private static final List<String> PATHS =
      List.of("a", "a/", "a/b", "a/b/c", "a0", "v/1", "v/2", "v/é", "v/😀", "v/～", "z");

  final ClusterState state = new ClusterState(ExtentGeometry.STANDARD, LIMITS);
  private final Random random = new Random(1);
  private final List<Long> versions = new ArrayList<>(List.of(0L));
  private final List<FileSpan> spans = new ArrayList<>();
  private final Map<Integer, Long> parts = new TreeMap<>();
  private Instant now = Instant.parse("2030-01-01T00:00:00Z");
  private long segment;
  private long epoch;
  private long upload;
  private int pendingSpans;

  FileHistory() throws IOException {
    state.load(
        new ByteArrayInputStream(
            ModelCluster.image(ModelCluster.of(ExtentGeometry.STANDARD, 3, 1000).state)));
  }

  /// Applies a thousand commands, and returns a checksum of all results and totals.
  String advance() {
    segment = idOf(apply(new ClusterFileChange.CreateSegment(RedundancyPolicy.DEFAULT)));
    state.apply(
        new ClusterMetadataCommand.GrantLease(FileSegment.volume(segment), "g", "g:1", 1, segment));
    epoch = state.lastCommandIndex();
    var trace = new StringBuilder();
    for (int i = 0; i < 1000; i++) {
      now = now.plusSeconds(random.nextInt(3600));
      var change = next();
      var result = apply(change);
      if (result instanceof ClusterMetadataCommandResult.Rejected rejected) {
        trace.append(rejected.code());
      } else {
        remember(change, idOf(result));
        trace.append(idOf(result));
      }
      var totals = state.files().totals();
      trace.append(
          List.of(
              totals.files(),
              totals.fileBytes(),
              totals.oldVersions(),
              totals.uploads(),
              totals.liveBytes(),
              totals.garbageBytes(),
              state.files().memoryRatio()));
    }
    return Sha256.hex(trace.toString());
  }

  private ClusterFileChange next() {
    var path = PATHS.get(random.nextInt(PATHS.size()));
    var metadata = new TreeMap<>(Map.of("k", "v".repeat(random.nextInt(9))));
    var none = FilePrecondition.NONE;
    return switch (random.nextInt(20)) {
      case 0, 1, 2 -> new ClusterFileChange.Delete(path, none);
      case 3 -> new ClusterFileChange.Restore(path);
      case 4 -> new ClusterFileChange.Copy(recent(versions), path, null, none);
      case 5, 6 -> new ClusterFileChange.Purge(recent(versions));
      case 7 -> new ClusterFileChange.ExpireVersions(random.nextBoolean() ? "" : path);
      case 8 -> new ClusterFileChange.AppendSpan(1, pendingSpans, written());
      case 9 ->
          upload == 0
              ? new ClusterFileChange.BeginUpload(path, metadata)
              : new ClusterFileChange.AbortUpload(upload, random.nextBoolean());
      case 10, 11 -> new ClusterFileChange.PutPart(upload, 1 + random.nextInt(3), content(), "crc");
      case 12 ->
          new ClusterFileChange.CompleteUpload(
              upload,
              List.copyOf(parts.keySet()),
              parts.values().stream().mapToLong(Long::longValue).sum(),
              "e",
              metadata,
              none);
      case 13 ->
          new ClusterFileChange.SetRule(
              new DirectoryStorageRule(
                  path,
                  Duration.ofDays(10L * random.nextInt(4)),
                  Duration.ofDays(random.nextInt(3)),
                  RedundancyPolicy.DEFAULT));
      case 14 -> {
        var copy = written();
        var span = recent(spans);
        yield new ClusterFileChange.MoveSpan(span.segment(), span.offset(), copy);
      }
      default -> new ClusterFileChange.Put(path, content(), metadata, none);
    };
  }

  private void remember(ClusterFileChange change, long id) {
    switch (change) {
      case ClusterFileChange.AppendSpan _ -> pendingSpans++;
      case ClusterFileChange.BeginUpload _ -> {
        upload = id;
        parts.clear();
      }
      case ClusterFileChange.PutPart part -> {
        parts.put(part.number(), id);
        pendingSpans = 0;
      }
      case ClusterFileChange.CompleteUpload _ -> upload = 0;
      case ClusterFileChange.AbortUpload abort -> upload = abort.ifIdle() ? upload : 0;
      case ClusterFileChange.Put _ -> {
        versions.add(id);
        pendingSpans = 0;
      }
      default -> versions.add(id);
    }
  }

  private ClusterFileChange.UploadContent content() {
    return new ClusterFileChange.UploadContent(1, pendingSpans, written(), "etag");
  }

  /// Spans arrive out of order, and some overlap.
  private ClusterFileChange.WrittenSpan written() {
    spans.add(new FileSpan(segment, 500 * random.nextInt(2000), 1000, List.of(-1)));
    return new ClusterFileChange.WrittenSpan(spans.getLast(), epoch);
  }

  private <T> T recent(List<T> all) {
    return all.get(Math.max(0, all.size() - 1 - random.nextInt(20)));
  }

  private ClusterMetadataCommandResult apply(ClusterFileChange change) {
    return state.apply(new ClusterMetadataCommand.ChangeFiles(0, change, now));
  }

  private static long idOf(ClusterMetadataCommandResult result) {
    return ((ClusterMetadataCommandResult.Applied) result).pid();
  }
}
