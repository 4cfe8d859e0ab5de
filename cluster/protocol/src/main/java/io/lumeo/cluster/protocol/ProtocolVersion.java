package io.lumeo.cluster.protocol;

import java.util.Comparator;
import java.util.Optional;

/// The version of the messages between nodes and of the masters' log. Neighboring minor versions
/// run mixed; `docs/design/cluster-versions.md` says what may change between them.
public record ProtocolVersion(int major, int minor) implements Comparable<ProtocolVersion> {
  /// The oldest version whose messages and log entries this build can read.
  public static final ProtocolVersion FIRST = new ProtocolVersion(1, 1);

  /// That of this build.
  public static final ProtocolVersion CURRENT = new ProtocolVersion(1, 1);

  private static final Comparator<ProtocolVersion> ORDER =
      Comparator.comparingInt(ProtocolVersion::major).thenComparingInt(ProtocolVersion::minor);

  /// Why the two cannot be in one cluster, and what to do; empty if they can.
  public Optional<String> conflictWith(ProtocolVersion other) {
    var older = isBefore(other) ? this : other;
    var newer = isBefore(other) ? other : this;
    if (major != other.major || older.isBefore(FIRST)) {
      return Optional.of(
          "protocol %s and %s do not run together, and their data differs; migrate the volumes to a cluster of %s"
              .formatted(older, newer, newer));
    }
    if (newer.minor - older.minor > 1) {
      return Optional.of(
          "protocol %s and %s do not run together; upgrade to %s first, or stop all nodes and start them with %s"
              .formatted(older, newer, new ProtocolVersion(major, older.minor + 1), newer));
    }
    return Optional.empty();
  }

  public boolean isBefore(ProtocolVersion other) {
    return compareTo(other) < 0;
  }

  @Override
  public int compareTo(ProtocolVersion other) {
    return ORDER.compare(this, other);
  }

  /// `1.1`
  @Override
  public String toString() {
    return major + "." + minor;
  }
}
