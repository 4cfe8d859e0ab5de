package io.lumeo.lvm.report;

import java.util.ArrayList;
import java.util.List;

/// The letters of `lv_attr` that Lumeo uses, after lvs(8) and
/// `lv_attr_dup_with_info_and_seg_status` of lvm2. The report's named fields are preferred; where
/// both exist they are compared.

public record LogicalVolumeAttributes(LvmAttributeString letters) {
  /// Whether it is the temporary volume of a `pvmove`.
  public boolean isMove() {
    return letters.is(1, 'p');
  }

  public boolean isMergingOrigin() {
    return letters.is(1, 'O');
  }

  public boolean isMergingSnapshot() {
    return letters.is(1, 'S');
  }

  /// Whether it is a classic snapshot that has overflowed, suspended or not.
  boolean isInvalid() {
    return letters.is(5, 'I') || letters.is(5, 'S');
  }

  /// Whether its allocation policy, locked or not, is `contiguous`, or inherited from such a group.
  public boolean isContiguous(VolumeGroupAttributes group) {
    char policy = Character.toLowerCase(letters.at(3));
    return policy == 'c' || (policy == 'i' && group.contiguous());
  }

  /// One warning for each volume whose letters and named fields differ. Both come from the same
  /// LVM, so a mismatch means that Lumeo misreads one of them.
  public static List<String> mismatches(LvmReport report) {
    var found = new ArrayList<String>();
    for (var volume : report.volumes().filter(any -> !any.historical()).toList()) {
      var text = volume.row().text("lv_attr");
      var differences = volume.attributes().differencesFrom(volume);
      if (!text.isEmpty() && !differences.isEmpty()) {
        found.add(
            "LVM's report of %s is inconsistent: lv_attr %s and the named fields disagree on %s"
                .formatted(volume.fullName(), text, String.join(", ", differences)));
      }
    }
    return found;
  }

  /// The type letter of an origin hides that it is thin, so only some types are compared both ways.
  private List<String> differencesFrom(LogicalVolumeRow volume) {
    var differences = new ArrayList<String>();
    if (letters.is(10, 'k') != volume.skipsActivation()) {
      differences.add("whether activation skips it");
    }
    if (letters.is(2, volume.readOnly() ? 'w' : 'r')) {
      differences.add("whether it is read-only");
    }
    if (letters.is(6, 'o') && volume.open() == TriState.NO) {
      differences.add("whether it is open");
    }
    if (letters.is(1, 't') != volume.isThinPool()) {
      differences.add("whether it is a thin pool");
    }
    if (letters.is(1, 'V') && !volume.isThin()) {
      differences.add("whether it is thin");
    }
    if (letters.is(1, 's') && !volume.isClassicSnapshot()) {
      differences.add("whether it is a classic snapshot");
    }
    return differences;
  }
}
