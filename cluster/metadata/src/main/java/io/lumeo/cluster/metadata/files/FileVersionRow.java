package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.common.binary.BinaryDecoder;
import io.lumeo.common.binary.BinaryEncoder;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// The stored form of a [FileVersion]. There can be millions, so the etag and metadata are kept
/// encoded.
public final class FileVersionRow {
  private static final byte[] EMPTY_METADATA = pack("", Map.of());

  /// The number of spans per entry in the sparse position index.
  private static final int INDEX_INTERVAL = 128;

  private static final long[] SINGLE_ENTRY_INDEX = {0};

  public final long id;
  public final String path;
  public final long modifiedMillis;
  public final List<FileSpanRow> spans;
  final long sizeBytes;
  public final boolean deleteMarker;

  private final long[] positions;

  /// The etag and metadata. Changed only by [FileMetadataTables#setMetadata].
  public byte[] packed;

  /// The time at which this version was superseded.
  public long replacedMillis;

  /// Whether a delete marker superseded it.
  public boolean deleted;

  public FileVersionRow(
      long id,
      String path,
      long modifiedMillis,
      byte[] packed,
      List<FileSpanRow> spans,
      boolean deleteMarker) {
    this.id = id;
    this.path = path;
    this.modifiedMillis = modifiedMillis;
    this.packed = packed;
    this.spans = List.copyOf(spans);
    this.sizeBytes = FileSpanRow.totalBytes(spans);
    this.deleteMarker = deleteMarker;
    this.positions = spans.size() <= INDEX_INTERVAL ? SINGLE_ENTRY_INDEX : positions(this.spans);
  }

  static FileVersionRow deleteMarker(long id, String path, long atMillis) {
    return new FileVersionRow(id, path, atMillis, EMPTY_METADATA, List.of(), true);
  }

  static byte[] pack(String etag, Map<String, String> metadata) {
    var out = new BinaryEncoder().text(etag);
    return out.list(metadata.entrySet(), each -> out.text(each.getKey()).text(each.getValue()))
        .drain();
  }

  /// A span's index and the file offset of its first byte.
  public record SpanPosition(int number, long position) {}

  /// Finds the span that contains a position, or the end of the file. Uses the index, because a
  /// multi-terabyte file has too many spans to scan on each read.
  public SpanPosition locate(long position) {
    int found = Arrays.binarySearch(positions, position);
    int stride = found >= 0 ? found : Math.max(0, -found - 2);
    int number = stride * INDEX_INTERVAL;
    long start = positions[stride];
    while (number < spans.size() && start + spans.get(number).lengthBytes <= position) {
      start += spans.get(number++).lengthBytes;
    }
    return new SpanPosition(number, start);
  }

  String etag() {
    return new BinaryDecoder(packed).text();
  }

  long memoryBytes() {
    return 250L + 2L * path.length() + packed.length + 4L * spans.size();
  }

  SortedMap<String, String> metadata() {
    return view(false).metadata();
  }

  public FileVersion view(boolean latest) {
    var in = new BinaryDecoder(packed);
    var etag = in.text();
    var metadata = new TreeMap<String, String>();
    for (int left = in.count(); left > 0; left--) {
      metadata.put(in.text(), in.text());
    }
    var modifiedAt = Instant.ofEpochMilli(modifiedMillis);
    return new FileVersion(id, path, sizeBytes, modifiedAt, etag, metadata, deleteMarker, latest);
  }

  private static long[] positions(List<FileSpanRow> spans) {
    var positions = new long[Math.ceilDiv(spans.size(), INDEX_INTERVAL)];
    for (int at = 1; at < positions.length; at++) {
      positions[at] =
          positions[at - 1]
              + FileSpanRow.totalBytes(
                  spans.subList((at - 1) * INDEX_INTERVAL, at * INDEX_INTERVAL));
    }
    return positions;
  }
}
