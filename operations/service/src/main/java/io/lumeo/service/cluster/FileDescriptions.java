package io.lumeo.service.cluster;

import io.lumeo.cluster.protocol.files.DirectoryRule;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.common.text.HumanFormat;
import java.time.Duration;

/// Describes files and rules in confirmations and results.
public final class FileDescriptions {
  private FileDescriptions() {}

  public static String of(FileVersion file) {
    return "%s (id %d, %s)".formatted(file.path(), file.id(), HumanFormat.flooredBytes(file.sizeBytes()));
  }

  public static String of(DirectoryRule rule) {
    return "versions are kept %s, deleted files %s; %s"
        .formatted(time(rule.keepVersions()), time(rule.keepDeleted()), of(rule.redundancy()));
  }

  public static String of(RedundancyPolicy redundancy) {
    var text = count(redundancy.replicas(), "replica");
    var coding = redundancy.erasureCoding();
    if (coding == null) {
      return text;
    }
    return "%s, then %d+%d".formatted(text, coding.data(), coding.parity())
        + (coding.after().isZero() ? "" : " after " + time(coding.after()))
        + (coding.minFileBytes() == 0 ? "" : " from " + HumanFormat.flooredBytes(coding.minFileBytes()));
  }

  public static String time(Duration keep) {
    return keep.equals(DirectoryRule.FOREVER) ? "forever" : UnitFormat.format(keep);
  }

  public static String count(long count, String thing) {
    return count + " " + thing + (count == 1 ? "" : "s");
  }
}
