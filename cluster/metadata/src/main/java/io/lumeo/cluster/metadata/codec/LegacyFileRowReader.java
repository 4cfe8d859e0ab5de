package io.lumeo.cluster.metadata.codec;

import io.lumeo.cluster.metadata.files.FileMetadataTables;
import io.lumeo.cluster.metadata.files.FileNamespaceReader;
import io.lumeo.cluster.metadata.files.FileNamespaceWriter;
import io.lumeo.cluster.metadata.files.FileSpanRef;
import io.lumeo.cluster.metadata.files.FileVersionRow;
import io.lumeo.cluster.metadata.files.MultipartUploadRow;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.common.binary.BinaryDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Moves the file rows of a snapshot of release 0.1.0 into the store.
final class LegacyFileRowReader {
  /// How that format refers to a span.
  private record Location(long segment, int offset) {}

  private final FileMetadataTables files;
  private final BinaryDecoder in;
  private final FileNamespaceWriter writer;
  private final Map<Location, FileSpanRef> spans = new HashMap<>();

  LegacyFileRowReader(FileMetadataTables files, BinaryDecoder in) {
    this.files = files;
    this.in = in;
    this.writer = new FileNamespaceWriter(files);
  }

  /// Each span took a command, so these IDs are below those of later spans.
  void readSpan(long segment) {
    var span = new FileSpan(segment, in.integer(), in.integer(), in.list(() -> (int) in.number()));
    spans.put(new Location(segment, span.offset()), writer.stage(spans.size() + 1L, span));
  }

  void readVersion() {
    long id = in.number();
    var path = new String(in.bytes(), StandardCharsets.UTF_8);
    long modifiedMillis = in.number();
    var packed = in.bytes();
    var refs = readSpanRefs();
    var row =
        FileVersionRow.of(id, path, modifiedMillis, packed, refs, in.flag())
            .replacedAt(in.number(), in.flag());
    writer.push(row, refs, new FileNamespaceReader(files.store).latest(path));
    writer.updateHeap();
  }

  void readPendingUpload() {
    long id = in.number();
    var refs = new ArrayList<>(readSpanRefs());
    files.pendingUploads.put(id, refs);
    refs.forEach(writer::retain);
    writer.updateHeap();
  }

  void readUpload() {
    var row = new MultipartUploadRow(in.json(MultipartUpload.class));
    files.add(row);
    for (int left = in.count(); left > 0; left--) {
      writer.putPart(row, in.json(MultipartUpload.Part.class), readSpanRefs());
    }
    writer.updateHeap();
  }

  private List<FileSpanRef> readSpanRefs() {
    return in.list(() -> {
      var span = spans.get(new Location(in.number(), in.integer()));
      BinaryDecoder.require(span != null, "reference to an unknown span");
      return Objects.requireNonNull(span);
    });
  }
}
