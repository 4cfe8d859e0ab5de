package io.lumeo.lvm.report;

/// A three-valued report field: yes, no or unknown. Inactive volumes often give unknown.
public enum TriState {
  YES,
  NO,
  UNKNOWN;

  public boolean isYes() {
    return this == YES;
  }
}
