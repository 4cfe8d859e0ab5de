package io.lumeo.doctor;

import io.lumeo.storage.Health;
import java.time.Duration;
import java.util.Locale;

/// Figures and names as people read them and as commands take them.
final class Words {
  private static final String[] UNITS = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};

  private Words() {}

  /// `1536` → `1.5 KiB`.
  static String bytes(long bytes) {
    double value = bytes;
    int unit = 0;
    while (Math.abs(value) >= 1024 && unit < UNITS.length - 1) {
      value /= 1024;
      unit++;
    }
    return number(value) + " " + UNITS[unit];
  }

  /// A ratio of 0 to 1 → `81.3 %`.
  static String percent(double ratio) {
    return number(ratio * 100) + " %";
  }

  private static String number(double value) {
    var tenths = String.format(Locale.ROOT, "%.1f", value);
    return tenths.endsWith(".0") ? tenths.substring(0, tenths.length() - 2) : tenths;
  }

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
