package io.lumeo.cluster.metadata.codec;

import io.lumeo.cluster.metadata.files.FileMetadataTables;
import io.lumeo.cluster.metadata.files.FileSegmentRow;
import io.lumeo.cluster.metadata.files.FileSpanRef;
import io.lumeo.cluster.metadata.files.MultipartUploadRow;
import io.lumeo.cluster.metadata.files.ReplicaCountScan;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.common.binary.BinaryDecoder;
import io.lumeo.common.binary.BinaryEncoder;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Collection;
import java.util.function.Consumer;

/// The snapshot codec for [FileMetadataTables], whose output follows that of
/// [MasterStateSnapshotCodec]. It writes segments, pending uploads, multipart uploads, totals,
/// scans, rules, properties and recent changes, each as a count followed by rows, using
/// [RaftSnapshotFrameCodec].
///
/// Release 0.1.0 had spans, versions and parts in place of the totals and scans. Reading its format
/// migrates them to the store.
final class FileTablesCodec {

  private FileTablesCodec() {}

  static void write(FileMetadataTables files, OutputStream stream) throws IOException {
    new TableWriter(stream).run(files);
  }

  /// Fills empty tables.
  static void read(FileMetadataTables files, InputStream stream, boolean isLegacy)
      throws IOException {
    new TableReader(files, stream).run(isLegacy);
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

      writeRows(
          files.pendingUploads.entrySet(),
          each -> out.number(each.getKey()).list(each.getValue(), ref -> ref.write(out)));
      writeRows(files.uploads.values(), row -> out.json(row.upload).instant(row.activeAt));
      writeTotalsAndScans(files);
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
      out.number(row.spanCount).number(row.liveBytes);
    }

    private void writeTotalsAndScans(FileMetadataTables files) throws IOException {
      out.number(files.fileCount).number(files.fileBytes).number(files.versionCount);
      out.number(files.namespaceBytes).flag(files.isLimitLifted);
      writeRows(
          files.expiryScans.entrySet(),
          each ->
              out.text(each.getKey()).text(each.getValue().path()).number(each.getValue().id()));
      var scan = files.replicaCountScan;
      out.texts(scan.prefixes).number(scan.afterId);
      writeRows(
          scan.bySegment.entrySet(),
          each ->
              out.number(each.getKey())
                  .number(each.getValue().wanted())
                  .number(each.getValue().needed()));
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

    void run(boolean isLegacy) throws IOException {
      in.resume(frames.read(stream));
      if (isLegacy) {
        migrate();
      } else {
        readFiles();
      }
      readRows(this::readRule);
      readRows(() -> files.setProperty(in.text(), in.text()));
      readRows(() -> files.recentChanges.put(in.number(), in.number()));
    }

    private void readFiles() throws IOException {
      readRows(() -> {
        var row = readSegment();
        row.spanCount = in.integer();
        row.liveBytes = in.integer();
        files.liveBytes += row.liveBytes;
        files.index(row);
      });
      readRows(() ->
          files.pendingUploads.put(
              in.number(), new ArrayList<>(in.list(() -> FileSpanRef.read(in)))));
      readRows(() -> {
        var row = new MultipartUploadRow(in.json(MultipartUpload.class));
        row.activeAt = in.instant();
        files.add(row);
      });
      files.fileCount = in.number();
      files.fileBytes = in.number();
      files.versionCount = in.number();
      files.namespaceBytes = in.number();
      files.isLimitLifted = in.flag();
      readRows(() ->
          files.expiryScans.put(
              in.text(), new FileMetadataTables.ScanCursor(in.text(), in.number())));
      var scan = files.replicaCountScan;
      scan.prefixes.addAll(in.texts());
      scan.afterId = in.number();
      readRows(() ->
          scan.bySegment.put(in.number(), new ReplicaCountScan.Demand(in.integer(), in.integer())));
    }

    private void migrate() throws IOException {
      files.store.clear();
      var legacy = new LegacyFileRowReader(files, in);
      readRows(() -> files.index(readSegment()));
      for (long segment : files.segments.keySet()) {
        readRows(() -> legacy.readSpan(segment));
      }
      readRows(legacy::readVersion);
      readRows(legacy::readPendingUpload);
      readRows(legacy::readUpload);
      files.startExpiryScan(""); // the rules follow the versions
    }

    private void readRows(Runnable read) throws IOException {
      for (int left = in.integer(); left > 0; left--) {
        if (in.isAtEnd()) {
          in.resume(frames.read(stream));
        }
        read.run();
      }
    }

    private FileSegmentRow readSegment() {
      var row = new FileSegmentRow(in.number(), in.json(RedundancyPolicy.class), in.instant());
      row.endBytes = in.integer();
      row.sealedAt = in.flag() ? in.instant() : null;
      return row;
    }

    private void readRule() {
      var rule = in.json(DirectoryStorageRule.class);
      files.rules.put(rule.prefix(), rule);
    }
  }
}
