package io.lumeo.cluster.files;

import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.files.FileSpanHeaderScanner.SpanLocation;
import io.lumeo.cluster.files.RecoveredFile.State;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequestSender;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.cluster.protocol.files.S3ObjectMetadata;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Repeats the compaction that restored masters have missed. It finds each span of a lost segment
/// by its checksums, and moves it with compaction's command, so versions, copies and locks are
/// unchanged.
///
/// Different data can have the same CRC, so **a span is linked only after its whole version or part
/// has matched its ETag**. Not thread-safe.
final class MovedSpanRelinker {
  /// Limits how often one version is read, if its spans have several candidates.
  private static final int MAX_COMBINATIONS = 64;

  /// A span of a version or part, with the policy of its segment.
  record OwnedSpan(long position, FileSpan span, RedundancyPolicy policy) {
    long end() {
      return position + span.lengthBytes();
    }
  }

  private final ClusterRequestSender admin;
  private final ClusterFileStore files;
  private final OrphanFileDataReader orphans;
  private final Set<Long> lostSegments;
  private final boolean dryRun;
  private final List<String> problems;

  /// The bytes, with all replicas, of each verified span that there was no space to copy.
  private final Map<FileSpan, Long> neededBytes = new HashMap<>();

  private String noSpaceReason = "";

  /// @param problems receives the errors that leave a version neither relinked nor lost
  MovedSpanRelinker(
      ClusterRequestSender admin,
      ClusterFileStore files,
      OrphanFileDataReader orphans,
      Set<Long> lostSegments,
      boolean dryRun,
      List<String> problems) {
    this.admin = admin;
    this.files = files;
    this.orphans = orphans;
    this.lostSegments = lostSegments;
    this.dryRun = dryRun;
    this.problems = problems;
  }

  /// Returns one result for each version and each part of an unfinished upload that had data in a
  /// lost segment, unless a problem is reported instead.
  List<RecoveredFile> run(ProgressMonitor progress) throws IOException {
    var results = new ArrayList<RecoveredFile>();
    if (lostSegments.isEmpty()) {
      return results;
    }
    var versions = affectedVersions();
    int done = 0;
    for (var version : versions) {
      progress.report("relink the moved data", done++, versions.size());
      relink(version, false).ifPresent(results::add);
    }
    for (var part : affectedParts()) {
      relink(part, true).ifPresent(results::add);
    }
    if (!neededBytes.isEmpty()) {
      long bytes = neededBytes.values().stream().mapToLong(Long::longValue).sum();
      problems.add(
          "cannot relink all moved data: its replicas need %s more outside the reserve; add a disk or free space, and retry before you discard any segment (%s)"
              .formatted(HumanFormat.bytes(bytes), noSpaceReason));
    }
    return results;
  }

  /// Lists the spans of a version or part; none if it has been deleted meanwhile.
  List<OwnedSpan> spansOf(FileVersion file) throws IOException {
    var spans = new ArrayList<OwnedSpan>();
    try {
      for (long position = 0; position < file.sizeBytes(); ) {
        var page = admin.call(new ClusterFileRequest.LocateSpans(file.id(), position));
        for (var span : page.spans()) {
          var segment = page.segments().stream().filter(it -> it.id() == span.segment()).findAny();
          spans.add(new OwnedSpan(position, span, segment.orElseThrow().redundancy()));
          position += span.lengthBytes();
        }
      }
      return spans;
    } catch (ClusterException e) {
      if (e.code() != Code.NOT_FOUND) {
        throw e;
      }
      return List.of();
    }
  }

  private List<FileVersion> affectedVersions() throws IOException {
    var affected = new ArrayList<FileVersion>();
    long after = 0;
    do {
      var page = admin.call(new ClusterFileRequest.ListUnhealthyFiles(after));
      for (var health : page.files()) {
        var version = health.lostBytes() == 0 ? null : files.version(health.id()).orElse(null);
        if (version != null && spansOf(version).stream().anyMatch(this::isLost)) {
          affected.add(version);
        }
      }
      after = page.next();
    } while (after != 0);
    return affected;
  }

  /// Describes each part as a version, because it is located and verified in the same way.
  private List<FileVersion> affectedParts() throws IOException {
    var affected = new ArrayList<FileVersion>();
    var page = files.uploads("", "", 0, Integer.MAX_VALUE);
    while (!page.isEmpty()) {
      for (var upload : page) {
        for (var part : partsOf(upload.id())) {
          var file =
              new FileVersion(
                  part.id(),
                  upload.path(),
                  part.sizeBytes(),
                  part.modifiedAt(),
                  part.etag(),
                  new TreeMap<>(),
                  false,
                  false);
          if (spansOf(file).stream().anyMatch(this::isLost)) {
            affected.add(file);
          }
        }
      }
      page = files.uploads("", page.getLast().path(), page.getLast().id(), Integer.MAX_VALUE);
    }
    return affected;
  }

  /// Lists the parts of an upload; none if it has ended.
  List<MultipartUpload.Part> partsOf(long upload) throws IOException {
    try {
      return files.parts(upload);
    } catch (ClusterException e) {
      if (e.code() != Code.NOT_FOUND) {
        throw e;
      }
      return List.of();
    }
  }

  private Optional<RecoveredFile> relink(FileVersion file, boolean isPart) throws IOException {
    Map<OwnedSpan, SpanLocation> sources;
    try {
      sources = findSources(file);
    } catch (ClusterException e) {
      if (!orphans.isPermanentLoss(e)) {
        reportProblem(file, e);
        return Optional.empty();
      }
      var kind =
          isPart
              ? "part of an unfinished upload: "
              : file.latest() ? "" : "old or deleted version: ";
      return Optional.of(result(file, isPart, State.LOST, kind + e.getMessage()));
    }
    return dryRun || copy(file, sources)
        ? Optional.of(result(file, isPart, State.RELINKED, ""))
        : Optional.empty();
  }

  /// Returns whether all spans were copied. They are verified, so no failure here is a loss.
  private boolean copy(FileVersion file, Map<OwnedSpan, SpanLocation> sources) throws IOException {
    var rest = new ArrayDeque<>(sources.keySet());
    try {
      for (var source : sources.entrySet()) {
        var span = source.getKey().span();
        files.relocate(
            span, source.getKey().policy(), orphans.read(span, List.of(source.getValue())));
        rest.removeFirst();
      }
    } catch (ClusterException e) {
      if (e.code() == Code.NO_SPACE) {
        noSpaceReason = String.valueOf(e.getMessage());
        rest.forEach(it ->
            neededBytes.put(it.span(), (long) it.span().lengthBytes() * it.policy().replicas()));
      } else {
        reportProblem(file, e);
      }
    }
    return rest.isEmpty();
  }

  /// One file must not hold up the others, but none can succeed without the masters.
  private void reportProblem(FileVersion file, ClusterException failure) throws ClusterException {
    if (failure.code() == Code.UNREACHABLE || failure.code() == Code.NOT_LEADER) {
      throw failure;
    }
    problems.add(
        "cannot relink %s (id %d): %s".formatted(file.path(), file.id(), failure.getMessage()));
  }

  private static RecoveredFile result(
      FileVersion file, boolean isPart, State state, String problem) {
    return new RecoveredFile(
        file.path(),
        isPart ? 0 : file.id(),
        file.sizeBytes(),
        file.modifiedAt(),
        state,
        state == State.LOST ? "" : file.path(),
        problem);
  }

  private Map<OwnedSpan, SpanLocation> findSources(FileVersion file) throws IOException {
    var spans = spansOf(file);
    if (spans.stream().noneMatch(this::isLost)) {
      return Map.of(); // relinked with a copy that shares them
    }
    var sources = verifiedSources(file, spans, 1);
    if (sources.isEmpty()) {
      sources = verifiedSources(file, spans, MAX_COMBINATIONS);
    }
    if (sources.isEmpty()) {
      throw new ClusterException(
          Code.DAMAGED, "the data with its checksums does not match its ETag");
    }
    return sources;
  }

  /// Returns a location for each lost span such that the file has its ETag, or an empty map.
  private Map<OwnedSpan, SpanLocation> verifiedSources(
      FileVersion file, List<OwnedSpan> spans, int limit) throws IOException {
    var candidates = new LinkedHashMap<OwnedSpan, List<SpanLocation>>();
    int combinations = 1;
    for (var span : spans) {
      if (isLost(span)) {
        var copies = orphans.distinctCopies(span.span(), limit);
        candidates.put(span, copies);
        combinations = Math.min(limit, combinations * copies.size());
      }
    }
    for (int number = 0; number < combinations; number++) {
      var sources = combination(candidates, number);
      for (var partEnds : partLayouts(file, spans)) {
        if (etag(file, spans, sources, partEnds).equals(file.etag())) {
          return sources;
        }
      }
    }
    return Map.of();
  }

  private static Map<OwnedSpan, SpanLocation> combination(
      Map<OwnedSpan, List<SpanLocation>> candidates, int number) {
    var chosen = new LinkedHashMap<OwnedSpan, SpanLocation>();
    int rest = number;
    for (var each : candidates.entrySet()) {
      chosen.put(each.getKey(), each.getValue().get(rest % each.getValue().size()));
      rest /= each.getValue().size();
    }
    return chosen;
  }

  /// Returns the possible lists of positions at which the parts end. Without recorded sizes, a part
  /// ends with a short span or after a fixed number of spans.
  private List<List<Long>> partLayouts(FileVersion file, List<OwnedSpan> spans) {
    if (!EtagCalculator.isMultipart(file.etag())) {
      return List.of(List.of(file.sizeBytes()));
    }
    var recorded = new ArrayList<Long>();
    for (long size : S3ObjectMetadata.partSizes(file).orElse(List.of())) {
      recorded.add(size + (recorded.isEmpty() ? 0 : recorded.getLast()));
    }
    var layouts =
        recorded.isEmpty()
            ? IntStream.rangeClosed(1, spans.size()).mapToObj(count -> partEnds(spans, count))
            : Stream.<List<Long>>of(recorded);
    return layouts
        .filter(ends -> file.etag().endsWith("-" + ends.size()))
        .distinct()
        .limit(MAX_COMBINATIONS)
        .toList();
  }

  private List<Long> partEnds(List<OwnedSpan> spans, int maxSpansPerPart) {
    var ends = new ArrayList<Long>();
    int count = 0;
    for (var span : spans) {
      if (++count == maxSpansPerPart
          || span.span().lengthBytes() < FileSpan.maxBytes(files.geometry())
          || span.end() == spans.getLast().end()) {
        ends.add(span.end());
        count = 0;
      }
    }
    return ends;
  }

  private String etag(
      FileVersion file,
      List<OwnedSpan> spans,
      Map<OwnedSpan, SpanLocation> sources,
      List<Long> partEnds)
      throws IOException {
    var etags = new ArrayList<String>();
    var rest = new ArrayDeque<>(spans);
    for (long end : partEnds) {
      var digest = EtagCalculator.digest();
      while (!rest.isEmpty() && rest.getFirst().end() <= end) {
        var span = rest.removeFirst();
        if (isLost(span)) {
          digest.update(orphans.read(span.span(), List.of(requireNonNull(sources.get(span)))));
        } else {
          files
              .readRange(file.id(), span.position(), span.span().lengthBytes())
              .forEach(part -> {
                digest.update(part.segment().asByteBuffer());
                part.release();
              });
        }
      }
      etags.add(EtagCalculator.of(digest));
    }
    return EtagCalculator.isMultipart(file.etag())
        ? EtagCalculator.multipart(etags)
        : etags.getFirst();
  }

  private boolean isLost(OwnedSpan span) {
    return lostSegments.contains(span.span().segment());
  }
}
