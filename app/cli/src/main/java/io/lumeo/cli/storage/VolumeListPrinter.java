package io.lumeo.cli.storage;

import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.inventory.VolumeListRow;
import io.lumeo.service.inventory.VolumeLister;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Prints volumes and snapshots, with what deleting each would free.
final class VolumeListPrinter {
  private final CliSession session;
  private final StorageSystemOptions options;

  /// Cache of formatted sizes: thousands of volumes have few distinct ones.
  private final Map<Long, String> sizes = new HashMap<>();

  /// Cache of formatted ages, by minutes.
  private final Map<Long, String> ages = new HashMap<>();

  /// When the first system was read; ages are counted up to it.
  private Instant now = Instant.MAX;

  VolumeListPrinter(CliSession session, StorageSystemOptions options) {
    this.session = session;
    this.options = options;
  }

  /// Prints the volumes or snapshots that `filter` accepts.
  void print(@Nullable StorageAddress address, boolean exact, Predicate<Volume> filter)
      throws IOException {
    var listed = list(address, exact, filter.and(volume -> !VolumeNameResolver.isTrashed(volume)));
    var rows = listed.volumes().rows();
    var printer = session.printer(options);
    if (rows.isEmpty() && listed.snapshotCount() > 0 && options.output().isHumanReadable()) {
      var snapshots = RemedyAction.LIST_SNAPSHOTS.of(address == null ? "" : address);
      var line =
          "there are no volumes, only snapshots or copies (%d); list them with: %s"
              .formatted(listed.snapshotCount(), options.command(snapshots));
      printer.document(rows, () -> printer.line(line));
    } else {
      boolean hasSnapshots =
          rows.stream()
              .anyMatch(row ->
                  isVolume(row)
                      && (listed.snapshotCount() > 0
                          || Objects.requireNonNullElse(row.space().snapshotsBytes(), 0L) > 0));
      var columns =
          columns(
              rows,
              hasSnapshots,
              Column.text("KIND", VolumeListRow::kind),
              Column.text("CREATED", row -> seconds(row.createdAt())),
              Column.text("TAGS", row -> String.join(",", tagsAndHolders(row))));
      if (rows.stream().anyMatch(row -> !row.mountPoints().isEmpty())) {
        columns.add(Column.number("FS USE", VolumeListPrinter::fileSystemUse));
        columns.add(Column.text("MOUNTED ON", VolumeListPrinter::mount));
      }
      printer.list(rows, columns);
    }
  }

  private static boolean isVolume(VolumeListRow row) {
    return row.kind().equals("volume") || row.kind().equals("clone");
  }

  private @Nullable String snapshotSpace(VolumeListRow row) {
    return isVolume(row) ? counted(row.space().snapshotsBytes(), row.countedAt()) : null;
  }

  /// Rounds up, as `df` does.
  private static @Nullable String fileSystemUse(VolumeListRow row) {
    var used = row.fileSystemUsedBytes();
    var size = row.fileSystemSizeBytes();
    return used == null || size == null || size == 0
        ? null
        : (int) Math.ceil(100.0 * used / size) + "%";
  }

  private static @Nullable String mount(VolumeListRow row) {
    var paths = row.mountPoints();
    if (paths.isEmpty()) {
      return null;
    }
    return paths.getFirst()
        + (paths.size() > 1 ? " (+%d)".formatted(paths.size() - 1) : "")
        + switch (row.mountState()) {
          case UNMOUNTED, READ_WRITE -> "";
          case READ_ONLY -> " (read-only)";
          case WAITING -> " (waiting for its server)";
          case FAILED -> " (FAILED)";
        };
  }

  void printTrash(@Nullable StorageAddress address, boolean exact) throws IOException {
    var rows = list(address, exact, VolumeNameResolver::isTrashed).volumes().rows();
    var columns =
        columns(
            rows,
            false,
            Column.text("KIND", row -> row.kind() + (row.isDamaged() ? " (damaged)" : "")),
            Column.text("UNTIL", VolumeListRow::until),
            Column.text("IN THE TRASH AS", VolumeListRow::name).ifWide());
    session.printer(options).list(rows, columns);
  }

  /// Prints the details of one volume, with freshly measured space usage.
  void show(VolumeLookup ref) throws IOException {
    session
        .printer(options)
        .show(
            new VolumeLister(session.context(options))
                .show(ref, options.output().isHumanReadable()));
  }

  private List<Column<VolumeListRow>> columns(
      List<VolumeListRow> rows,
      boolean hasSnapshots,
      Column<VolumeListRow> kind,
      Column<VolumeListRow> time,
      Column<VolumeListRow> last) {
    var reserved =
        Column.<VolumeListRow>number("RESERVED", row -> size(row.space().reservedBytes()));
    var snapshots = Column.number("SNAPSHOT SPACE", this::snapshotSpace);
    return new ArrayList<>(
        List.of(
            Column.text("NAME", VolumeListRow::address),
            kind,
            Column.number("SIZE", row -> size(row.sizeBytes())),
            Column.number("USED", row -> size(row.space().usedBytes())),
            rows.stream().anyMatch(row -> row.space().reservedBytes() > 0)
                ? reserved
                : reserved.ifWide(),
            Column.number(
                "EXCLUSIVE", row -> counted(row.space().exclusiveBytes(), row.countedAt())),
            hasSnapshots ? snapshots : snapshots.ifWide(),
            Column.text("ORIGIN", VolumeListRow::origin),
            time,
            last,
            Column.<VolumeListRow>text("PROPERTIES", row -> row.properties().toString()).ifWide(),
            Column.text("BACKED UP", VolumeListRow::backedUpAt).ifWide(),
            Column.text("EXTERNAL ORIGIN", VolumeListRow::externalOrigin).ifWide(),
            Column.text("UUID", VolumeListRow::uuid).ifWide()));
  }

  /// Formats a size that takes time to count, with its age unless it is current.
  private String counted(@Nullable Long bytes, @Nullable Instant countedAt) {
    if (bytes == null || countedAt == null) {
      return "unknown";
    }
    var size = sizes.computeIfAbsent(bytes, ByteSize::format);
    return countedAt.isBefore(now) ? size + " (" + age(countedAt) + " ago)" : size;
  }

  private String age(Instant countedAt) {
    return ages.computeIfAbsent(
        ChronoUnit.MINUTES.between(countedAt, now),
        minutes -> minutes > 0 ? HumanFormat.duration(Duration.ofMinutes(minutes)) : "<1 min");
  }

  private List<String> shown(VolumeListRow row) {
    return options.output().isHumanReadable()
        ? VolumeTags.forDisplay(row.tags(), row.isDamaged())
        : row.tags();
  }

  /// A mount on this host has its own column.
  private List<String> tagsAndHolders(VolumeListRow row) {
    var all = new ArrayList<>(shown(row));
    var holders = row.holders();
    if (holders != null
        && options.output().isHumanReadable()
        && (row.mountPoints().isEmpty() || holders.size() > 1)) {
      holders.forEach(holder -> all.add("attached by " + holder));
    }
    return all;
  }

  private @Nullable String size(@Nullable Long bytes) {
    return bytes == null ? null : sizes.computeIfAbsent(bytes, ByteSize::format);
  }

  private static @Nullable Instant seconds(@Nullable Instant at) {
    return at == null ? null : Instant.ofEpochSecond(at.getEpochSecond());
  }

  private VolumeLister.VolumeListResult list(
      @Nullable StorageAddress address, boolean exact, Predicate<Volume> filter)
      throws IOException {
    var listed =
        new VolumeLister(session.context(options))
            .countingSmallPools(options.output().isHumanReadable())
            .list(address, exact, filter);
    now = listed.takenAt();
    if (!listed.systems().hasPool()) {
      session.warnIfNoPool(options);
    }
    return listed;
  }
}
