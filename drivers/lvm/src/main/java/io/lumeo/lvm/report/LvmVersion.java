package io.lumeo.lvm.report;

import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;

/// A version of lvm2, such as 2.03.16.
public record LvmVersion(int major, int minor, int patch) {
  private static final Pattern NUMBERS =
      Pattern.compile("LVM version:\\s*(\\d+)\\.(\\d+)\\.(\\d+)");

  /// Parses the output of `lvm version`.
  public static Optional<LvmVersion> parse(String output) {
    var found = NUMBERS.matcher(output);
    return found.find()
        ? Optional.of(
            new LvmVersion(
                Integer.parseInt(found.group(1)),
                Integer.parseInt(found.group(2)),
                Integer.parseInt(found.group(3))))
        : Optional.empty();
  }

  public boolean isAtLeast(int wantedMajor, int wantedMinor, int wantedPatch) {
    int[] wanted = {wantedMajor, wantedMinor, wantedPatch};
    return Arrays.compare(new int[] {major, minor, patch}, wanted) >= 0;
  }

  @Override
  public String toString() {
    return "%d.%02d.%02d".formatted(major, minor, patch);
  }
}
