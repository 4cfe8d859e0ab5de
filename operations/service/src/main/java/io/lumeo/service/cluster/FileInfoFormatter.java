package io.lumeo.service.cluster;

import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.UnitFormat;
import java.time.Duration;

/// Describes files and rules in confirmations and results.
public final class FileInfoFormatter {
  private FileInfoFormatter() {}

  public static String of(FileVersion file) {
    return "%s (id %d, %s)".formatted(file.path(), file.id(), HumanFormat.bytes(file.sizeBytes()));
  }

  public static String of(DirectoryStorageRule rule) {
    return "versions are kept %s, deleted files %s; %s"
        .formatted(time(rule.keepVersions()), time(rule.keepDeleted()), of(rule.redundancy()));
  }

  public static String of(RedundancyPolicy redundancy) {
    var text =
        count(redundancy.replicas(), "replica")
            + (redundancy.minReplicas() == null
                ? ""
                : " (writes need " + redundancy.minReplicas() + ")");
    var erasureCoding = redundancy.erasureCoding();
    if (erasureCoding == null) {
      return text;
    }
    return "%s, then erasure-coded %d+%d"
            .formatted(text, erasureCoding.data(), erasureCoding.parity())
        + (erasureCoding.after().isZero() ? "" : " after " + time(erasureCoding.after()))
        + (erasureCoding.minFileBytes() == 0
            ? ""
            : " for files of at least " + HumanFormat.bytes(erasureCoding.minFileBytes()));
  }

  public static String time(Duration keep) {
    return keep.equals(DirectoryStorageRule.FOREVER) ? "forever" : UnitFormat.formatRetention(keep);
  }

  public static String count(long count, String noun) {
    return count + " " + noun + (count == 1 ? "" : "s");
  }
}
