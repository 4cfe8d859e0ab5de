package io.lumeo.lvm.report;

import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/// One segment of a logical volume as LVM reports it. Sizes are bytes.
public record LvmSegmentRow(LvmReportRow row) {
  private static final Pattern AREA = Pattern.compile("(.+)\\((\\d{1,18})\\)");

  /// A run of extents on one device.
  ///
  /// @param device its path, or the name of a hidden volume
  public record ExtentRange(String device, long extent, long count) {
    public long end() {
      return extent + count;
    }
  }

  /// `linear`, `striped`, `raid1`, `thin`, `thin-pool`, `snapshot`, …
  public String type() {
    return row.text("segtype");
  }

  long startExtent() {
    return row.numberOrZero("seg_start_pe");
  }

  long sizeExtents() {
    return row.numberOrZero("seg_size_pe");
  }

  public long stripes() {
    return row.numberOrZero("stripes");
  }

  /// The chunk size of a thin pool or classic snapshot; otherwise 0.
  public long chunkBytes() {
    return row.numberOrZero("chunk_size");
  }

  /// A thin pool's `ignore`, `nopassdown` or `passdown`; otherwise empty.
  public String discards() {
    return row.text("discards");
  }

  public boolean zeroes() {
    return row.flag("zero").isYes();
  }

  public OptionalLong transactionId() {
    return row.number("transaction_id");
  }

  public OptionalLong thinId() {
    return row.number("thin_id");
  }

  /// Whether dmeventd monitors the segment.
  boolean monitored() {
    return row.text("seg_monitor").equals("monitored");
  }

  /// The devices it lies on, as `/dev/sda(0)` or `[hidden](0)`.
  List<String> devices() {
    return row.list("devices");
  }

  /// The segment's extent range on each device.
  public List<ExtentRange> areas() {
    var devices = devices();
    return devices.stream()
        .map(AREA::matcher)
        .filter(area -> area.matches())
        .map(area ->
            new ExtentRange(
                area.group(1), Long.parseLong(area.group(2)), sizeExtents() / devices.size()))
        .toList();
  }
}
