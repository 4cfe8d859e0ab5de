package io.lumeo.cluster.protocol;

import java.time.Duration;

/// The timeouts of a cluster.
///
/// @param heartbeat how often a datanode or gateway reports to the leading master
/// @param suspect after this much silence a datanode is probed, directly and through another
/// @param down after this much silence a datanode that failed the probes is declared down
/// @param lease how long a gateway may read, counted from when it sent the renewal
/// @param replica how long a gateway waits for one replica that the others have overtaken
/// @param scan how often the masters run the space scan and garbage collection
public record Timings(
    Duration heartbeat,
    Duration suspect,
    Duration down,
    Duration lease,
    Duration replica,
    Duration scan) {
  public static final Timings STANDARD =
      new Timings(
          Duration.ofMillis(500),
          Duration.ofSeconds(3),
          Duration.ofSeconds(5),
          Duration.ofSeconds(3),
          Duration.ofSeconds(2),
          Duration.ofSeconds(5));
}
