package io.lumeo.cluster.protocol;

/// The property in which the masters keep something for a datanode. It may read and set only that.
public final class DatanodeProperties {
  private DatanodeProperties() {}

  /// The key of the counters by which the datanode knows disks that were put back from a copy.
  public static String counters(String node) {
    return "disk-counters/" + node;
  }
}
