package io.lumeo.lvm.report;

/// The letters of `vg_attr` that Lumeo uses, after lvs(8) and `_vgstatus_disp` of lvm2.
///
/// @param contiguous whether that is its allocation policy
/// @param clustered whether it is of the clvmd kind, which LVM itself no longer opens
public record VolumeGroupAttributes(
    boolean writable,
    boolean exported,
    boolean partial,
    boolean contiguous,
    boolean clustered,
    boolean shared) {
  static VolumeGroupAttributes parse(String letters) {
    var a = new LvmAttributeString(letters);
    return new VolumeGroupAttributes(
        a.is(1, 'w'), a.is(3, 'x'), a.is(4, 'p'), a.is(5, 'c'), a.is(6, 'c'), a.is(6, 's'));
  }
}
