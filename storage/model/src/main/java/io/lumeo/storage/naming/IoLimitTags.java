package io.lumeo.storage.naming;

import io.lumeo.block.IoLimits;
import io.lumeo.common.text.HumanFormat;
import java.util.Collection;
import java.util.SortedSet;
import java.util.StringJoiner;
import java.util.TreeSet;

/// Stores a volume's [IoLimits] in its tags, which its NBD server reads.
public final class IoLimitTags {
  private static final String IOPS = "lumeo.max-iops=";
  private static final String BANDWIDTH = "lumeo.max-bandwidth=";

  private IoLimitTags() {}

  /// The tags of these limits.
  public static SortedSet<String> of(IoLimits limits) {
    var tags = new TreeSet<String>();
    if (limits.maxIops() > 0) {
      tags.add(IOPS + limits.maxIops());
    }
    if (limits.maxBytesPerSecond() > 0) {
      tags.add(BANDWIDTH + limits.maxBytesPerSecond());
    }
    return tags;
  }

  /// The limits in these tags. A malformed tag is no limit.
  public static IoLimits parse(Collection<String> tags) {
    return new IoLimits(number(IOPS, tags), number(BANDWIDTH, tags));
  }

  /// Whether the tag stores a limit.
  public static boolean isLimit(String tag) {
    return tag.startsWith(IOPS) || tag.startsWith(BANDWIDTH);
  }

  /// Formats the limits that are set: `500 IOPS and 20 MiB/s`.
  public static String describe(IoLimits limits) {
    var parts = new StringJoiner(" and ");
    if (limits.maxIops() > 0) {
      parts.add(limits.maxIops() + " IOPS");
    }
    if (limits.maxBytesPerSecond() > 0) {
      parts.add(HumanFormat.flooredBytes(limits.maxBytesPerSecond()) + "/s");
    }
    return parts.toString();
  }

  private static long number(String key, Collection<String> tags) {
    return VolumeTags.valueOf(key, tags)
        .filter(text -> text.matches("[0-9]{1,18}"))
        .map(Long::valueOf)
        .orElse(0L);
  }
}
