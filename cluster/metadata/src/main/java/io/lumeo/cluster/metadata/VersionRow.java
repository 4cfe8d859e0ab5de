package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.FileVersion;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// A [FileVersion]. There are millions, so its etag and metadata are kept encoded.
final class VersionRow {
  private static final byte[] OF_A_MARKER = pack("", Map.of());

  final long id;
  final String path;
  final long modifiedMillis;
  final byte[] packed;
  final List<SpanRow> spans;
  final long sizeBytes;
  final boolean marker;

  /// When it ceased to be the latest.
  long replacedMillis;

  /// Whether that was by a delete marker.
  boolean deleted;

  VersionRow(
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
  }

  static VersionRow marker(long id, String path, long atMillis) {
    return new VersionRow(id, path, atMillis, OF_A_MARKER, List.of(), true);
  }

  static byte[] pack(String etag, Map<String, String> metadata) {
    var out = new Encoder().text(etag);
    return out.list(metadata.entrySet(), each -> out.text(each.getKey()).text(each.getValue()))
        .take();
  }

  String etag() {
    return new Decoder(packed).text();
  }

  long memoryBytes() {
    return 250L + 2L * path.length() + packed.length + 4L * spans.size();
  }

  FileVersion view(boolean latest) {
    var in = new Decoder(packed);
    var etag = in.text();
    var metadata = new TreeMap<String, String>();
    for (int left = in.count(); left > 0; left--) {
      metadata.put(in.text(), in.text());
    }
    var modifiedAt = Instant.ofEpochMilli(modifiedMillis);
    return new FileVersion(id, path, sizeBytes, modifiedAt, etag, metadata, marker, latest);
  }
}
