package io.lumeo.cluster.metadata.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.metadata.files.FileMetadataTables;
import io.lumeo.cluster.metadata.files.FileSegmentRow;
import io.lumeo.cluster.metadata.files.FileSpanRow;
import io.lumeo.cluster.metadata.files.FileVersionRow;
import io.lumeo.cluster.metadata.files.MultipartUploadRow;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.common.binary.BinaryDecoder;
import io.lumeo.common.binary.BinaryEncoder;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;

/// The snapshot codec for [FileMetadataTables], whose output follows that of
/// [MasterStateSnapshotCodec]. It writes segments, spans, versions, pending uploads, multipart
/// uploads, rules, properties and recent changes, each as a count followed by rows, using
/// [RaftSnapshotFrameCodec]. Reference counts are recomputed on load.
final class FileTablesCodec {

  private FileTablesCodec() {}

  static void write(FileMetadataTables files, OutputStream stream) throws IOException {
    new TableWriter(stream).run(files);
  }

  /// Fills empty tables.
  static void read(FileMetadataTables files, InputStream stream) throws IOException {
    new TableReader(files, stream).run();
  }

  private static final class TableWriter {
    private final OutputStream stream;
    private final RaftSnapshotFrameCodec frames = new RaftSnapshotFrameCodec();
    private final BinaryEncoder out = new BinaryEncoder();

    TableWriter(OutputStream stream) {
      this.stream = stream;
    }

    void run(FileMetadataTables files) throws IOException {
      writeRows(files.segments.values(), this::writeSegment);
      for (var segment : files.segments.values()) {
        writeRows(segment.spans, this::writeSpan);
      }
      writeRows(files.versions.values(), this::writeVersion);
      writeRows(
          files.pendingUploads.entrySet(),
          each -> out.number(each.getKey()).list(each.getValue(), this::writeSpanRef));
      writeRows(files.uploads.values(), this::writeUpload);
      writeRows(files.rules.values(), out::json);
      writeRows(files.properties.entrySet(), each -> out.text(each.getKey()).text(each.getValue()));
      writeRows(
          files.recentChanges.entrySet(),
          each -> out.number(each.getKey()).number(each.getValue()));
      frames.write(stream, out.drain());
    }

    private <T> void writeRows(Collection<T> rows, Consumer<T> write) throws IOException {
      frames.writeRows(stream, out, rows, write);
    }

    private void writeSegment(FileSegmentRow row) {
      out.number(row.id).json(row.redundancy).instant(row.writtenAt).number(row.endBytes);
      out.flag(row.sealedAt != null);
      if (row.sealedAt != null) {
        out.instant(row.sealedAt);
      }
    }

    private void writeSpan(FileSpanRow row) {
      out.number(row.offset).number(row.lengthBytes).number(row.checksums.length);
      for (int checksum : row.checksums) {
        out.number(Integer.toUnsignedLong(checksum));
      }
    }

    private void writeVersion(FileVersionRow row) {
      out.number(row.id).bytes(row.path.getBytes(UTF_8)).number(row.modifiedMillis);
      out.bytes(row.packed).list(row.spans, this::writeSpanRef).flag(row.deleteMarker);
      out.number(row.replacedMillis).flag(row.deleted);
    }

    private void writeUpload(MultipartUploadRow row) {
      out.json(row.upload);
      out.list(
          row.parts.values(), each -> out.json(each.part()).list(each.spans(), this::writeSpanRef));
    }

    private void writeSpanRef(FileSpanRow row) {
      out.number(row.segment.id).number(row.offset);
    }
  }

  private static final class TableReader {
    private final FileMetadataTables files;
    private final InputStream stream;
    private final RaftSnapshotFrameCodec frames = new RaftSnapshotFrameCodec();
    private final BinaryDecoder in = new BinaryDecoder(new byte[0]);

    TableReader(FileMetadataTables files, InputStream stream) {
      this.files = files;
      this.stream = stream;
    }

    /// Holds an extra reference to each span until all rows have been read.
    void run() throws IOException {
      in.resume(frames.read(stream));
      readRows(this::readSegment);
      for (var segment : List.copyOf(files.segments.values())) {
        readRows(() -> readSpan(segment));
      }
      readRows(this::readVersion);
      readRows(this::readPendingUpload);
      readRows(this::readUpload);
      readRows(this::readRule);
      readRows(() -> files.setProperty(in.text(), in.text()));
      readRows(() -> files.recentChanges.put(in.number(), in.number()));
      for (var segment : List.copyOf(files.segments.values())) {
        files.release(List.copyOf(segment.spans));
      }
    }

    private void readRows(Runnable read) throws IOException {
      for (int left = in.integer(); left > 0; left--) {
        if (in.isAtEnd()) {
          in.resume(frames.read(stream));
        }
        read.run();
      }
    }

    private void readSegment() {
      var row = new FileSegmentRow(in.number(), in.json(RedundancyPolicy.class), in.instant());
      row.endBytes = in.integer();
      row.sealedAt = in.flag() ? in.instant() : null;
      files.index(row);
    }

    private void readSpan(FileSegmentRow segment) {
      var row = new FileSpanRow(segment, in.integer(), in.integer(), new int[in.count()]);
      Arrays.setAll(row.checksums, _ -> (int) in.number());
      files.retain(List.of(row));
    }

    private void readVersion() {
      long id = in.number();
      var path = new String(in.bytes(), UTF_8);
      var row = new FileVersionRow(id, path, in.number(), in.bytes(), readSpanRefs(), in.flag());
      row.replacedMillis = in.number();
      row.deleted = in.flag();
      files.push(row);
    }

    private void readPendingUpload() {
      long id = in.number();
      var spans = new ArrayList<>(readSpanRefs());
      files.pendingUploads.put(id, spans);
      files.retain(spans);
    }

    private void readUpload() {
      var row = new MultipartUploadRow(in.json(MultipartUpload.class));
      files.add(row);
      in.list(() ->
              new MultipartUploadRow.PartRow(in.json(MultipartUpload.Part.class), readSpanRefs()))
          .forEach(part -> files.add(row, part));
    }

    private void readRule() {
      var rule = in.json(DirectoryStorageRule.class);
      files.rules.put(rule.prefix(), rule);
    }

    private List<FileSpanRow> readSpanRefs() {
      return in.list(() -> {
        var segment = files.segments.get(in.number());
        var span = segment == null ? null : segment.spanAt(in.integer());
        BinaryDecoder.require(span != null, "reference to an unknown span");
        return requireNonNull(span);
      });
    }
  }
}
