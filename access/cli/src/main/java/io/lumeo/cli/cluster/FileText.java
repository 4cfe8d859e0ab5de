package io.lumeo.cli.cluster;

import io.lumeo.cli.Printer;
import io.lumeo.cli.Printer.Column;
import io.lumeo.cli.Size;
import io.lumeo.cluster.files.Flaw;
import io.lumeo.cluster.protocol.FileTotals;
import io.lumeo.cluster.protocol.FileVersion;
import io.lumeo.cluster.protocol.FolderRule;
import io.lumeo.cluster.protocol.Redundancy;
import io.lumeo.cluster.protocol.Upload;
import io.lumeo.storage.Health;
import io.lumeo.storage.Records;
import io.lumeo.storage.Units;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// What `lumeo client` prints.
final class FileText {
  /// What a row of a list is.
  enum Kind {
    FILE,
    FOLDER,
    OLD_VERSION,
    DELETED,
    DELETE_MARKER,
    UPLOAD
  }

  /// A row of a list. A folder has only its path.
  record Row(
      @Nullable Long id,
      Kind kind,
      String path,
      @Nullable Long sizeBytes,
      @Nullable Instant modifiedAt,
      String etag,
      Map<String, String> metadata) {
    static Row of(FileVersion file, boolean trashed) {
      var kind = file.latest() ? Kind.FILE : Kind.OLD_VERSION;
      if (trashed || file.deleteMarker()) {
        kind = trashed ? Kind.DELETED : Kind.DELETE_MARKER;
      }
      return new Row(
          file.id(),
          kind,
          file.path(),
          file.sizeBytes(),
          file.modifiedAt(),
          file.etag(),
          file.metadata());
    }

    static Row of(Upload upload, List<Upload.Part> parts) {
      long bytes = parts.stream().mapToLong(Upload.Part::sizeBytes).sum();
      return new Row(
          upload.id(), Kind.UPLOAD, upload.path(), bytes, upload.begunAt(), "", upload.metadata());
    }

    static Row ofFolder(String path) {
      return new Row(null, Kind.FOLDER, path, null, null, "", Map.of());
    }
  }

  /// What `status` prints for programs.
  ///
  /// @param files null without a majority of masters
  record Status(Health.State health, String healthReason, @Nullable FileTotals files) {}

  /// What `verify` prints for programs.
  ///
  /// @param rewritten the flaws that are gone because their bytes were written anew
  record Verified(
      FileVersion file, List<Flaw> flaws, List<Flaw> rewritten, List<NotMended> notMended) {}

  /// A segment with wrong bytes that could not be written anew.
  record NotMended(long segment, String reason) {}

  static final List<Column<Row>> ROWS =
      List.of(
          Column.number("ID", Row::id),
          Column.text("KIND", row -> Records.word(row.kind())),
          Column.number(
              "SIZE", row -> row.sizeBytes() == null ? null : Size.human(row.sizeBytes())),
          Column.text(
              "MODIFIED",
              row ->
                  row.modifiedAt() == null
                      ? null
                      : row.modifiedAt().truncatedTo(ChronoUnit.SECONDS)),
          Column.text("PATH", Row::path),
          Column.text("ETAG", Row::etag).ifWide(),
          Column.<Row>text("METADATA", row -> row.metadata().isEmpty() ? null : row.metadata())
              .ifWide());

  static final List<Column<FolderRule>> RULES =
      List.of(
          Column.text("FOLDER", rule -> "/" + rule.prefix()),
          Column.text("VERSIONS", rule -> time(rule.keepVersions())),
          Column.text("TRASH", rule -> time(rule.keepDeleted())),
          Column.text("REDUNDANCY", rule -> of(rule.redundancy())));

  private static final List<Column<Flaw>> FLAWS =
      List.of(
          Column.number("FROM", Flaw::position),
          Column.number("BYTES", Flaw::lengthBytes),
          Column.number("SEGMENT", Flaw::segment),
          Column.text("DATANODE", Flaw::node),
          Column.text("PROBLEM", flaw -> (flaw.damaged() ? "damaged: " : "") + flaw.problem()));

  private FileText() {}

  static void status(Status status, Printer printer) {
    var reason = status.healthReason().isEmpty() ? "" : ": " + status.healthReason();
    printer.line("health:    " + Records.word(status.health()) + reason);
    var files = status.files();
    if (files != null) {
      printer.line(
          "files:     %d of %s; %s, %s"
              .formatted(
                  files.files(),
                  Size.human(files.fileBytes()),
                  count(files.oldVersions(), "old version"),
                  count(files.uploads(), "unfinished upload")));
      printer.line("space:     " + segments(files));
      printer.line("metadata:  about " + Size.human(files.memoryBytes()) + " in each master");
    }
  }

  static String segments(FileTotals files) {
    return "%s in use and %s of garbage, in %s"
        .formatted(
            Size.human(files.liveBytes()),
            Size.human(files.garbageBytes()),
            count(files.segments(), "segment"));
  }

  static void verified(Verified verified, Printer printer) {
    if (verified.flaws().isEmpty()) {
      printer.line(of(verified.file()) + " is sound everywhere");
    } else {
      printer.table(verified.flaws(), FLAWS);
      if (!verified.rewritten().isEmpty()) {
        printer.line(
            "Wrong bytes had a good checksum on their datanode, and are mended from the right ones; test the memory of the machines.");
      }
      for (var left : verified.notMended()) {
        printer.line(
            "Segment %d is not mended: %s. Verify the file again when that is put right."
                .formatted(left.segment(), left.reason()));
      }
      if (verified.flaws().stream().anyMatch(flaw -> !flaw.silent())) {
        printer.line(
            "The cluster mends what it can from the others; 'lumeo cluster status' shows how far it is.");
      }
      if (verified.notMended().isEmpty()
          && verified.rewritten().size() < verified.flaws().stream().filter(Flaw::silent).count()) {
        printer.line("Some bytes are still wrong; upload the file again.");
      }
    }
  }

  static String of(FileVersion file) {
    return "%s (id %d, %s)".formatted(file.path(), file.id(), Size.human(file.sizeBytes()));
  }

  static String of(FolderRule rule) {
    return "versions are kept %s, deleted files %s; %s"
        .formatted(time(rule.keepVersions()), time(rule.keepDeleted()), of(rule.redundancy()));
  }

  private static String of(Redundancy redundancy) {
    var text = count(redundancy.replicas(), "replica");
    var coding = redundancy.coding();
    if (coding == null) {
      return text;
    }
    return "%s, then %d+%d".formatted(text, coding.data(), coding.parity())
        + (coding.after().isZero() ? "" : " after " + time(coding.after()))
        + (coding.minFileBytes() == 0 ? "" : " from " + Size.human(coding.minFileBytes()));
  }

  static String time(Duration keep) {
    return keep.equals(FolderRule.FOREVER) ? "forever" : Units.text(keep);
  }

  static String count(long count, String thing) {
    return count + " " + thing + (count == 1 ? "" : "s");
  }
}
