package io.lumeo.cluster.files;

import io.lumeo.cluster.files.LostSegments.Lost;
import io.lumeo.cluster.files.NoteScan.Noted;
import io.lumeo.cluster.files.NoteScan.Place;
import io.lumeo.cluster.network.AdminClient;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.files.Segment;
import io.lumeo.cluster.protocol.files.Span;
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
final class LostSpans {
  private interface Next {
    byte[] read() throws IOException;
  }

  private final AdminClient admin;
  private final ClusterFiles files;
  private final Map<Long, List<Lost>> byKey;
  private final NoteScan scan;
  private final Set<String> used = new TreeSet<>();

  LostSpans(AdminClient admin, ClusterFiles files, List<Lost> all, NoteScan scan) {
    this.admin = admin;
    this.files = files;
    this.scan = scan;
    byKey = all.stream().collect(Collectors.groupingBy(Lost::key));
  }

  /// The ids of the orphan segments from which a span was read.
  Set<String> used() {
    return used;
  }

  /// Concatenates the verified data of these files or parts.
  InputStream read(List<Noted> parts) {
    var rest = new ArrayDeque<Next>();
    for (var part : parts) {
      var spans = part.note().spans();
      spans.subList(0, spans.size() - 1).forEach(span -> rest.add(() -> readEarlier(span)));
      rest.add(() -> read(part.note().own(), List.of(part.place())));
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

  private byte[] readEarlier(Span span) throws IOException {
    long key = ReplicaLabel.key(Segment.volume(span.segment()));
    var places = new ArrayList<Place>();
    byKey.getOrDefault(key, List.of()).forEach(it -> places.add(new Place(it, span.offset())));
    if (places.isEmpty()) {
      LostSegments.known(admin, span.segment())
          .ifPresent(it -> places.add(new Place(new Lost("", key, it, 0), span.offset())));
    }
    places.addAll(scan.placesOf(span));
    return read(span, places);
  }

  private byte[] read(Span span, List<Place> places) throws IOException {
    var why = "no datanode has them";
    for (var place : places) {
      var bytes = new byte[span.lengthBytes()];
      var there = new Span(0, place.offset(), span.lengthBytes(), span.checksums());
      try {
        for (var chunk : Chunk.of(place.lost().segment(), there, 0, files.geometry())) {
          MemorySegment.ofArray(bytes).asSlice(chunk.position()).copyFrom(files.read(chunk));
        }
      } catch (ClusterException e) {
        why = String.valueOf(e.getMessage());
        continue;
      }
      if (!place.lost().id().isEmpty()) {
        used.add(place.lost().id());
      }
      return bytes;
    }
    throw new ClusterException(
        ClusterException.Code.DAMAGED, "some of its bytes cannot be read: " + why);
  }
}
