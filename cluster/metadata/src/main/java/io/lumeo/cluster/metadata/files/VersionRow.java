package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.metadata.codec.Decoder;
import io.lumeo.cluster.metadata.codec.Encoder;
import io.lumeo.cluster.protocol.files.FileVersion;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The stored form of a [FileVersion]. There can be millions, so the etag and metadata are kept
/// encoded.
public final class VersionRow {
  private static final byte[] OF_A_MARKER = pack("", Map.of());

  /// The number of spans per entry in the sparse position index.
  private static final int STRIDE = 128;

  private static final long[] ONLY_THE_FIRST = {0};

  public final long id;
  public final String path;
  public final long modifiedMillis;
  public final byte[] packed;
  public final List<SpanRow> spans;
  final long sizeBytes;
  public final boolean marker;

  private final long[] positions;

  /// The time at which this version was superseded.
  public long replacedMillis;

  /// Whether a delete marker superseded it.
  public boolean deleted;

  public VersionRow(
      long id,
      String path,
      long modifiedMillis,
      byte[] packed,
      List<SpanRow> spans,
      boolean marker) {
    this.id = id;
    this.path = path;
    this.modifiedMillis = modifiedMillis;
    this.packed = packed;
    this.spans = List.copyOf(spans);
    this.sizeBytes = SpanRow.bytesOf(spans);
    this.marker = marker;
    this.positions = spans.size() <= STRIDE ? ONLY_THE_FIRST : positions(this.spans);
  }

  static VersionRow marker(long id, String path, long atMillis) {
    return new VersionRow(id, path, atMillis, OF_A_MARKER, List.of(), true);
  }

  static byte[] pack(String etag, Map<String, String> metadata) {
    var out = new Encoder().text(etag);
    return out.list(metadata.entrySet(), each -> out.text(each.getKey()).text(each.getValue()))
        .take();
  }

  /// A span's index and the file offset of its first byte.
  public record Located(int number, long position) {}

  /// Finds the span that contains a position, or the end of the file. Uses the index, because a
  /// multi-terabyte file has too many spans to scan on each read.
  public Located locate(long position) {
    int found = Arrays.binarySearch(positions, position);
    int stride = found >= 0 ? found : Math.max(0, -found - 2);
    int number = stride * STRIDE;
    long start = positions[stride];
    while (number < spans.size() && start + spans.get(number).lengthBytes <= position) {
      start += spans.get(number++).lengthBytes;
    }
    return new Located(number, start);
  }

  String etag() {
    return new Decoder(packed).text();
  }

  long memoryBytes() {
    return 250L + 2L * path.length() + packed.length + 4L * spans.size();
  }

  public FileVersion view(boolean latest) {
    var in = new Decoder(packed);
    var etag = in.text();
    var metadata = new TreeMap<String, String>();
    for (int left = in.count(); left > 0; left--) {
      metadata.put(in.text(), in.text());
    }
    var modifiedAt = Instant.ofEpochMilli(modifiedMillis);
    return new FileVersion(id, path, sizeBytes, modifiedAt, etag, metadata, marker, latest);
  }

  private static long[] positions(List<SpanRow> spans) {
    var positions = new long[Math.ceilDiv(spans.size(), STRIDE)];
    for (int at = 1; at < positions.length; at++) {
      positions[at] =
          positions[at - 1] + SpanRow.bytesOf(spans.subList((at - 1) * STRIDE, at * STRIDE));
    }
    return positions;
  }
}
