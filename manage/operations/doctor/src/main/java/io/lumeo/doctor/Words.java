package io.lumeo.doctor;

import io.lumeo.storage.Health;
import java.time.Duration;

/// Figures and names as people read them and as commands take them.
final class Words {
  private Words() {}

  /// An age in whole days, or hours when it is less than two.
  static String age(Duration age) {
    return age.toDays() >= 2 ? age.toDays() + " days" : age.toHours() + " hours";
  }

  /// `1 volume`, `2 volumes`.
  static String count(long count, String what) {
    return count == 1 ? "1 " + what : count + " " + what + "s";
  }

  /// The device by which the kernel knows `group/volume`: dashes in names are doubled there.
  static String device(String fullName) {
    return fullName.replace("-", "--").replace('/', '-');
  }

  /// The same text on one line and without characters that a terminal would obey.
  static String printable(String text) {
    return text.strip().replaceAll("\\p{Cntrl}", "?");
  }

  /// What is wrong, without the general hint that follows it: a finding has advice that was
  /// planned.
  static String problem(Health health) {
    return health.reason().split("; ", 2)[0];
  }
}
