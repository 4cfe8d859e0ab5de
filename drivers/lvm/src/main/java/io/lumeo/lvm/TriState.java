package io.lumeo.lvm;

/// A three-valued report field: yes, no or unknown. Inactive volumes often give unknown.
enum TriState {
  YES,
  NO,
  UNKNOWN;

  boolean isYes() {
    return this == YES;
  }
}
