package io.lumeo.cluster.files;

import io.lumeo.cluster.files.FileSpanHeaderScanner.LocatedHeader;
import io.lumeo.cluster.files.FileSpanHeaderScanner.SpanLocation;
import io.lumeo.cluster.files.OrphanSegmentFinder.OrphanSegment;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Reads the spans listed in span headers, from their original locations or wherever compaction has
/// put data with the same checksums. Not thread-safe.
final class OrphanFileDataReader {
  private interface SpanSupplier {
    byte[] read() throws IOException;
  }

  private final ClusterAdminClient admin;
  private final ClusterFileStore files;
  private final Map<Long, List<OrphanSegment>> byKey;
  private final FileSpanHeaderScanner scan;
  private final Set<String> used = new TreeSet<>();

  OrphanFileDataReader(
      ClusterAdminClient admin,
      ClusterFileStore files,
      List<OrphanSegment> all,
      FileSpanHeaderScanner scan) {
    this.admin = admin;
    this.files = files;
    this.scan = scan;
    byKey = all.stream().collect(Collectors.groupingBy(OrphanSegment::key));
  }

  /// The ids of the orphan segments from which a span was read.
  Set<String> used() {
    return used;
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
    if (locations.isEmpty()) {
      OrphanSegmentFinder.findKnown(admin, span.segment())
          .ifPresent(it ->
              locations.add(new SpanLocation(new OrphanSegment("", key, it, 0), span.offset())));
    }
    locations.addAll(scan.locationsOf(span));
    return read(span, locations);
  }

  private byte[] read(FileSpan span, List<SpanLocation> locations) throws IOException {
    var reason = "no datanode has that data";
    for (var place : locations) {
      var bytes = new byte[span.lengthBytes()];
      var relocated = new FileSpan(0, place.offset(), span.lengthBytes(), span.checksums());
      try {
        for (var chunk :
            ChecksummedFileChunk.of(place.orphan().segment(), relocated, 0, files.geometry())) {
          MemorySegment.ofArray(bytes).asSlice(chunk.position()).copyFrom(files.read(chunk));
        }
      } catch (ClusterException e) {
        reason = String.valueOf(e.getMessage());
        continue;
      }
      if (!place.orphan().id().isEmpty()) {
        used.add(place.orphan().id());
      }
      return bytes;
    }
    throw new ClusterException(
        ClusterException.Code.DAMAGED, "some of its bytes cannot be read: " + reason);
  }
}
