package io.lumeo.lvm.report;

import java.util.Set;
import java.util.TreeSet;

/// A volume group as LVM reports it. Sizes are bytes.
public record VolumeGroupRow(LvmReportRow row) {

  public String uuid() {
    return row.text("vg_uuid");
  }

  /// The name, which may not be unique after disks have moved between hosts.
  public String name() {
    return row.text("vg_name");
  }

  public VolumeGroupAttributes attributes() {
    return VolumeGroupAttributes.parse(row.text("vg_attr"));
  }

  public long sizeBytes() {
    return row.numberOrZero("vg_size");
  }

  public long freeBytes() {
    return row.numberOrZero("vg_free");
  }

  public long extentBytes() {
    return row.numberOrZero("vg_extent_size");
  }

  public long extentCount() {
    return row.numberOrZero("vg_extent_count");
  }

  public long freeExtents() {
    return row.numberOrZero("vg_free_count");
  }

  /// Grows with every change of the group's metadata.
  public long sequence() {
    return row.numberOrZero("vg_seqno");
  }

  public long missingDevices() {
    return row.numberOrZero("vg_missing_pv_count");
  }

  public Set<String> tags() {
    return new TreeSet<>(row.list("vg_tags"));
  }

  public String profile() {
    return row.text("vg_profile");
  }

  public long metadataFreeBytes() {
    return row.numberOrZero("vg_mda_free");
  }

  public long metadataSizeBytes() {
    return row.numberOrZero("vg_mda_size");
  }

  /// `none` or empty unless the group is shared by hosts through lvmlockd.
  String lockType() {
    var type = row.text("vg_lock_type");
    return type.equals("none") ? "" : type;
  }

  /// The host that owns the group, empty when none does.
  public String systemId() {
    return row.text("vg_systemid");
  }

  public boolean exported() {
    return row.flag("vg_exported").isYes() || attributes().exported();
  }

  public boolean partial() {
    return row.flag("vg_partial").isYes() || attributes().partial() || missingDevices() > 0;
  }

  public boolean shared() {
    return !lockType().isEmpty() || attributes().shared();
  }
}
