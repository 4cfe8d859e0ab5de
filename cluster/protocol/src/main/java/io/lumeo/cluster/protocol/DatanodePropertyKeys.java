package io.lumeo.cluster.protocol;

/// Keys of the properties that the masters store for datanodes. A datanode may access only its own
/// property.
public final class DatanodePropertyKeys {
  /// The prefix of all [#counters] keys.
  public static final String COUNTERS_PREFIX = "disk-counters/";

  private DatanodePropertyKeys() {}

  /// Returns the key of the counters that a datanode uses to detect disks restored from an older
  /// image.
  public static String counters(String node) {
    return COUNTERS_PREFIX + node;
  }
}
