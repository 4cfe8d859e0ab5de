package io.lumeo.cli.storage;

import io.lumeo.cli.Printer.Column;
import io.lumeo.cli.Size;
import io.lumeo.storage.Health;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Records;
import io.lumeo.storage.Volume;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A pool as `list` and `show` print it.
///
/// @param address by which commands find it
/// @param kind what its system calls it
/// @param state its health, as its system reports it
/// @param status the same, or `warning` or `critical` where its usage is worse than that
/// @param usableSizeBytes like `usableFreeBytes` in bytes of client data; null unless the other
///   sizes are raw
/// @param volumeCount like `snapshotCount` without what is in the trash
/// @param overProvisioning the sizes of all that it holds, over its own

public record PoolRow(
    String name,
    String address,
    String kind,
    Health.State state,
    String status,
    @Nullable Long usableSizeBytes,
    @Nullable Long usableFreeBytes,
    long dataSizeBytes,
    long dataUsedBytes,
    long dataFreeBytes,
    @Nullable Long metadataSizeBytes,
    @Nullable Long metadataUsedBytes,
    long volumeCount,
    long snapshotCount,
    long trashCount,
    double overProvisioning,
    String uuid) {
  private static final List<Column<PoolRow>> COLUMNS =
      List.of(
          Column.text("NAME", PoolRow::address),
          Column.text("STATE", PoolRow::status),
          Column.number("SIZE", row -> Size.human(row.dataSizeBytes())),
          Column.number("USED", row -> Size.human(row.dataUsedBytes())),
          Column.number("DATA%", row -> percent(row.dataUsedBytes(), row.dataSizeBytes())),
          Column.number("META%", row -> percent(row.metadataUsedBytes(), row.metadataSizeBytes())),
          Column.number("VOLUMES", PoolRow::volumeCount),
          Column.number("SNAPSHOTS", PoolRow::snapshotCount),
          Column.number("TRASH", PoolRow::trashCount),
          Column.number(
              "PROVISIONED", row -> String.format(Locale.ROOT, "%.2fx", row.overProvisioning())),
          Column.text("KIND", PoolRow::kind).ifWide(),
          Column.text("UUID", PoolRow::uuid).ifWide());

  /// The table's columns. Usable space comes before the sizes if any of those are raw.
  static List<Column<PoolRow>> columns(List<PoolRow> rows) {
    var columns = new ArrayList<>(COLUMNS);
    if (rows.stream().anyMatch(row -> row.usableFreeBytes() != null)) {
      columns.add(
          2,
          Column.number(
              "USABLE FREE",
              row ->
                  Size.human(
                      Objects.requireNonNullElse(row.usableFreeBytes(), row.dataFreeBytes()))));
    }
    return columns;
  }

  /// @param usageLevel as [StorageSystems.Target#usageLevel]
  static PoolRow of(NameResolver names, Pool pool, @Nullable String usageLevel) {
    var all =
        names.inventory().volumes().stream().filter(one -> one.pool().equals(pool.uuid())).toList();
    var live = all.stream().filter(one -> !NameResolver.isTrashed(one)).toList();
    long snapshots = live.stream().filter(Volume::isSnapshot).count();
    var data = pool.data();
    var usable = pool.usable();
    var metadata = pool.metadata();
    return new PoolRow(
        pool.name(),
        names.address(pool).toString(),
        pool.traits().label(),
        pool.health().state(),
        Objects.requireNonNullElse(usageLevel, Records.word(pool.health().state())),
        usable == null ? null : usable.sizeBytes(),
        usable == null ? null : usable.freeBytes(),
        data.sizeBytes(),
        data.usedBytes(),
        data.freeBytes(),
        metadata == null ? null : metadata.sizeBytes(),
        metadata == null ? null : metadata.usedBytes(),
        live.size() - snapshots,
        snapshots,
        all.size() - live.size(),
        names.inventory().drawingFrom(pool).stream().mapToDouble(Volume::sizeBytes).sum()
            / Math.max(1, data.sizeBytes()),
        pool.uuid());
  }

  private static @Nullable String percent(@Nullable Long part, @Nullable Long whole) {
    return part == null || whole == null
        ? null
        : String.format(Locale.ROOT, "%.1f", 100.0 * part / Math.max(1, whole));
  }
}
