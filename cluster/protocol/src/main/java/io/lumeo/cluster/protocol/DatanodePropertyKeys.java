package io.lumeo.cluster.protocol;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/// Keys of the properties that the masters store for datanodes. A datanode may access only its own
/// property.
public final class DatanodePropertyKeys {
  /// The prefix of all [#counters] keys.
  public static final String COUNTERS_PREFIX = "disk-counters/";

  /// The prefix of all [#missedRestore] words.
  public static final String MISSED_RESTORE_PREFIX = "missed-restore:";

  private DatanodePropertyKeys() {}

  /// Returns the key of the counters that a datanode uses to detect disks restored from an older
  /// image.
  public static String counters(String node) {
    return COUNTERS_PREFIX + node;
  }

  /// Returns the word in the value of [#counters] that marks a disk without which the masters were
  /// restored.
  public static String missedRestore(String disk) {
    return MISSED_RESTORE_PREFIX + URLEncoder.encode(disk, StandardCharsets.UTF_8);
  }
}
