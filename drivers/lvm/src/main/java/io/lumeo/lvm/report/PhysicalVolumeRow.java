package io.lumeo.lvm.report;

/// A physical volume as LVM reports it. Sizes are bytes.
public record PhysicalVolumeRow(LvmReportRow row) {
  public String uuid() {
    return row.text("pv_uuid");
  }

  /// Its path, or LVM's `[unknown]` when it is missing.
  public String path() {
    return row.text("pv_name");
  }

  /// The group's name, empty when it belongs to none.
  public String group() {
    return row.text("vg_name");
  }

  public long sizeBytes() {
    return row.numberOrZero("pv_size");
  }

  public long freeBytes() {
    return row.numberOrZero("pv_free");
  }

  /// The size of the underlying device; larger than [#sizeBytes] after the device has grown.
  public long deviceBytes() {
    return row.numberOrZero("dev_size");
  }

  /// The space after the last extent; negative if extents lie beyond the device's end, 0 if its
  /// size is unknown.
  public long unusedBytes() {
    long start = group().isEmpty() ? 0 : row.numberOrZero("pe_start");
    return deviceBytes() == 0 ? 0 : deviceBytes() - start - sizeBytes();
  }

  public boolean missing() {
    return row.flag("pv_missing").isYes() || new LvmAttributeString(row.text("pv_attr")).is(3, 'm');
  }

  /// Whether new extents may be put there.
  public boolean allocatable() {
    return new LvmAttributeString(row.text("pv_attr")).is(1, 'a') && !missing();
  }
}
