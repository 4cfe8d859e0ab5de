package io.lumeo.cluster.files;

import io.lumeo.cluster.files.FileSpanHeaderScanner.LocatedHeader;
import io.lumeo.cluster.files.FileSpanHeaderScanner.SpanLocation;
import io.lumeo.cluster.files.OrphanSegmentFinder.OrphanSegment;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterRequestSender;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/// Reads the spans listed in span headers, from their original locations or wherever compaction has
/// put data with the same checksums. Not thread-safe.
final class OrphanFileDataReader {
  private interface SpanSupplier {
    byte[] read() throws IOException;
  }

  private final ClusterRequestSender admin;
  private final ClusterFileStore files;
  private final Map<Long, List<OrphanSegment>> byKey;
  private final FileSpanHeaderScanner scan;
  private final Set<Long> lostSegments;
  private final boolean isScanComplete;

  OrphanFileDataReader(
      ClusterRequestSender admin,
      ClusterFileStore files,
      List<OrphanSegment> all,
      FileSpanHeaderScanner scan,
      Set<Long> lostSegments,
      boolean isScanComplete) {
    this.admin = admin;
    this.files = files;
    this.scan = scan;
    this.lostSegments = lostSegments;
    this.isScanComplete = isScanComplete;
    byKey = all.stream().collect(Collectors.groupingBy(OrphanSegment::key));
  }

  /// Whether a failure to read and verify a file shows that its data is absent or does not match.
  /// After an incomplete scan, none does: the data may be in the unread part.
  boolean isPermanentLoss(ClusterException failure) {
    return isScanComplete
        && (failure.code() == Code.NOT_FOUND
            || failure.code() == Code.DAMAGED
            || failure.code() == Code.INVALID);
  }

  /// Returns up to `limit` readable locations with the checksums of a span, each with different
  /// content.
  ///
  /// @throws ClusterException if there is none, or if a location is unavailable
  List<SpanLocation> distinctCopies(FileSpan span, int limit) throws IOException {
    var byContent = new LinkedHashMap<ByteBuffer, SpanLocation>();
    var failure =
        new ClusterException(
            Code.NOT_FOUND,
            isScanComplete
                ? "its data was not found in any segment; if it was deleted after the backup, delete it permanently"
                : "its data is not in the segments that could be read");
    for (var location : scan.locationsOf(span)) {
      try {
        byContent.putIfAbsent(
            ByteBuffer.wrap(EtagCalculator.digest().digest(read(span, List.of(location)))),
            location);
      } catch (ClusterException e) {
        if (e.code() != Code.DAMAGED) {
          throw e;
        }
        failure = e;
      }
      if (byContent.size() == limit) {
        break;
      }
    }
    if (byContent.isEmpty()) {
      throw failure;
    }
    return List.copyOf(byContent.values());
  }

  /// Concatenates the verified data of these files or parts.
  InputStream read(List<LocatedHeader> parts) {
    var rest = new ArrayDeque<SpanSupplier>();
    for (var part : parts) {
      var spans = part.header().spans();
      spans.subList(0, spans.size() - 1).forEach(span -> rest.add(() -> readEarlier(span)));
      rest.add(() -> read(part.header().ownSpan(), List.of(part.location())));
    }
    return new InputStream() {
      private InputStream span = InputStream.nullInputStream();

      @Override
      public int read() throws IOException {
        return current().read();
      }

      @Override
      public int read(byte[] target, int offset, int length) throws IOException {
        return length == 0 ? 0 : current().read(target, offset, length);
      }

      private InputStream current() throws IOException {
        if (span.available() == 0 && !rest.isEmpty()) {
          span = new ByteArrayInputStream(rest.remove().read());
        }
        return span;
      }
    };
  }

  private byte[] readEarlier(FileSpan span) throws IOException {
    long key = ReplicaLabel.key(FileSegment.volume(span.segment()));
    var locations = new ArrayList<SpanLocation>();
    byKey
        .getOrDefault(key, List.of())
        .forEach(it -> locations.add(new SpanLocation(it, span.offset())));
    if (locations.isEmpty() && !lostSegments.contains(span.segment())) {
      OrphanSegmentFinder.findKnown(admin, span.segment())
          .ifPresent(it ->
              locations.add(new SpanLocation(new OrphanSegment("", key, it, 0), span.offset())));
    }
    locations.addAll(scan.locationsOf(span));
    return read(span, locations);
  }

  /// Reads a span from the first location that has its checksums.
  ///
  /// @throws ClusterException `DAMAGED` if none has them, or the error of an unavailable location
  byte[] read(FileSpan span, List<SpanLocation> locations) throws IOException {
    var reason = "no datanode has that data";
    ClusterException unavailable = null;
    for (var place : locations) {
      var bytes = new byte[span.lengthBytes()];
      var relocated = new FileSpan(0, place.offset(), span.lengthBytes(), span.checksums());
      try {
        for (var chunk :
            ChecksummedFileChunk.of(place.orphan().segment(), relocated, 0, files.geometry())) {
          MemorySegment.ofArray(bytes).asSlice(chunk.position()).copyFrom(files.read(chunk));
        }
      } catch (ClusterException e) {
        if (e.code() != Code.DAMAGED) {
          unavailable = e;
        }
        reason = String.valueOf(e.getMessage());
        continue;
      }

      return bytes;
    }
    if (unavailable != null) {
      throw unavailable;
    }
    throw new ClusterException(Code.DAMAGED, "some of its bytes cannot be read: " + reason);
  }
}
