package io.lumeo.lvm;

import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/// One segment of a logical volume as LVM reports it. Sizes are bytes.
record SegmentRow(Row row) {
  private static final Pattern AREA = Pattern.compile("(.+)\\((\\d{1,18})\\)");

  /// A run of extents on one device.
  ///
  /// @param device its path, or the name of a hidden volume
  record Area(String device, long extent, long count) {
    long end() {
      return extent + count;
    }
  }

  /// `linear`, `striped`, `raid1`, `thin`, `thin-pool`, `snapshot`, …
  String type() {
    return row.text("segtype");
  }

  long startExtent() {
    return row.numberOrZero("seg_start_pe");
  }

  long sizeExtents() {
    return row.numberOrZero("seg_size_pe");
  }

  long stripes() {
    return row.numberOrZero("stripes");
  }

  /// Of a thin pool or a classic snapshot; 0 for others.
  long chunkBytes() {
    return row.numberOrZero("chunk_size");
  }

  /// `ignore`, `nopassdown` or `passdown`; empty but for thin pools.
  String discards() {
    return row.text("discards");
  }

  boolean zeroes() {
    return row.flag("zero").isYes();
  }

  OptionalLong transactionId() {
    return row.number("transaction_id");
  }

  OptionalLong thinId() {
    return row.number("thin_id");
  }

  /// Whether dmeventd watches it.
  boolean monitored() {
    return row.text("seg_monitor").equals("monitored");
  }

  /// The devices it lies on, as `/dev/sda(0)` or `[hidden](0)`.
  List<String> devices() {
    return row.list("devices");
  }

  /// The same with what it has of each.
  List<Area> areas() {
    var devices = devices();
    return devices.stream()
        .map(AREA::matcher)
        .filter(area -> area.matches())
        .map(area ->
            new Area(area.group(1), Long.parseLong(area.group(2)), sizeExtents() / devices.size()))
        .toList();
  }
}
