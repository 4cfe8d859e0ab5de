package io.lumeo.lvm.report;

/// An LVM attribute string, indexed from 1 as in the manual. Positions past its end read as `-`,
/// since older versions print fewer.
record LvmAttributeString(String text) {

  char at(int position) {
    return position <= text.length() ? text.charAt(position - 1) : '-';
  }

  boolean is(int position, char letter) {
    return at(position) == letter;
  }
}
