package io.lumeo.cluster.protocol;

/// The property in which the masters keep something for a datanode. It may read and set only that.
public final class DatanodeProperties {
  /// How the keys of all [#counters] begin.
  public static final String COUNTERS = "disk-counters/";

  private DatanodeProperties() {}

  /// The key of the counters by which the datanode knows disks that were put back from a copy.
  public static String counters(String node) {
    return COUNTERS + node;
  }
}
