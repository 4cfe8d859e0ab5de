package io.lumeo.cluster.metadata.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.metadata.files.FileTables;
import io.lumeo.cluster.metadata.files.SegmentRow;
import io.lumeo.cluster.metadata.files.SpanRow;
import io.lumeo.cluster.metadata.files.UploadRow;
import io.lumeo.cluster.metadata.files.VersionRow;
import io.lumeo.cluster.protocol.files.DirectoryRule;
import io.lumeo.cluster.protocol.files.Redundancy;
import io.lumeo.cluster.protocol.files.Upload;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;

/// The snapshot codec for [FileTables], whose output follows that of [StateImage]. It writes
/// segments, spans, versions, pending uploads, multipart uploads, rules, properties and recent
/// changes, each as a count followed by rows, using [Frames]. Reference counts are recomputed on
/// load.
final class FileImage {

  private FileImage() {}

  static void write(FileTables files, OutputStream stream) throws IOException {
    new Saving(stream).run(files);
  }

  /// Fills empty tables.
  static void read(FileTables files, InputStream stream) throws IOException {
    new Loading(files, stream).run();
  }

  private static final class Saving {
    private final OutputStream stream;
    private final Frames frames = new Frames();
    private final Encoder out = new Encoder();

    Saving(OutputStream stream) {
      this.stream = stream;
    }

    void run(FileTables files) throws IOException {
      rows(files.segments.values(), this::segment);
      for (var segment : files.segments.values()) {
        rows(segment.spans, this::span);
      }
      rows(files.versions.values(), this::version);
      rows(
          files.drafts.entrySet(),
          each -> out.number(each.getKey()).list(each.getValue(), this::reference));
      rows(files.uploads.values(), this::upload);
      rows(files.rules.values(), out::json);
      rows(files.properties.entrySet(), each -> out.text(each.getKey()).text(each.getValue()));
      rows(
          files.recentChanges.entrySet(),
          each -> out.number(each.getKey()).number(each.getValue()));
      frames.write(stream, out.take());
    }

    private <T> void rows(Collection<T> rows, Consumer<T> write) throws IOException {
      frames.writeRows(stream, out, rows, write);
    }

    private void segment(SegmentRow row) {
      out.number(row.id).json(row.redundancy).instant(row.writtenAt).number(row.endBytes);
      out.flag(row.sealedAt != null);
      if (row.sealedAt != null) {
        out.instant(row.sealedAt);
      }
    }

    private void span(SpanRow row) {
      out.number(row.offset).number(row.lengthBytes).number(row.checksums.length);
      for (int checksum : row.checksums) {
        out.number(Integer.toUnsignedLong(checksum));
      }
    }

    private void version(VersionRow row) {
      out.number(row.id).bytes(row.path.getBytes(UTF_8)).number(row.modifiedMillis);
      out.bytes(row.packed).list(row.spans, this::reference).flag(row.marker);
      out.number(row.replacedMillis).flag(row.deleted);
    }

    private void upload(UploadRow row) {
      out.json(row.upload);
      out.list(
          row.parts.values(), each -> out.json(each.part()).list(each.spans(), this::reference));
    }

    private void reference(SpanRow row) {
      out.number(row.segment.id).number(row.offset);
    }
  }

  private static final class Loading {
    private final FileTables files;
    private final InputStream stream;
    private final Frames frames = new Frames();
    private final Decoder in = new Decoder(new byte[0]);

    Loading(FileTables files, InputStream stream) {
      this.files = files;
      this.stream = stream;
    }

    /// Holds an extra reference to each span until all rows have been read.
    void run() throws IOException {
      in.resume(frames.read(stream));
      rows(this::segment);
      for (var segment : List.copyOf(files.segments.values())) {
        rows(() -> span(segment));
      }
      rows(this::version);
      rows(this::draft);
      rows(this::upload);
      rows(this::rule);
      rows(() -> files.setProperty(in.text(), in.text()));
      rows(() -> files.recentChanges.put(in.number(), in.number()));
      for (var segment : List.copyOf(files.segments.values())) {
        files.release(List.copyOf(segment.spans));
      }
    }

    private void rows(Runnable read) throws IOException {
      for (int left = in.integer(); left > 0; left--) {
        if (in.isAtEnd()) {
          in.resume(frames.read(stream));
        }
        read.run();
      }
    }

    private void segment() {
      var row = new SegmentRow(in.number(), in.json(Redundancy.class), in.instant());
      row.endBytes = in.integer();
      row.sealedAt = in.flag() ? in.instant() : null;
      files.index(row);
    }

    private void span(SegmentRow segment) {
      var row = new SpanRow(segment, in.integer(), in.integer(), new int[in.count()]);
      Arrays.setAll(row.checksums, _ -> (int) in.number());
      files.refer(List.of(row));
    }

    private void version() {
      long id = in.number();
      var path = new String(in.bytes(), UTF_8);
      var row = new VersionRow(id, path, in.number(), in.bytes(), references(), in.flag());
      row.replacedMillis = in.number();
      row.deleted = in.flag();
      files.push(row);
    }

    private void draft() {
      long id = in.number();
      var spans = new ArrayList<>(references());
      files.drafts.put(id, spans);
      files.refer(spans);
    }

    private void upload() {
      var row = new UploadRow(in.json(Upload.class));
      files.add(row);
      in.list(() -> new UploadRow.PartRow(in.json(Upload.Part.class), references()))
          .forEach(part -> files.add(row, part));
    }

    private void rule() {
      var rule = in.json(DirectoryRule.class);
      files.rules.put(rule.prefix(), rule);
    }

    private List<SpanRow> references() {
      return in.list(() -> {
        var segment = files.segments.get(in.number());
        var span = segment == null ? null : segment.spanAt(in.integer());
        Decoder.require(span != null, "reference to an unknown span");
        return requireNonNull(span);
      });
    }
  }
}
