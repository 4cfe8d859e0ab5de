package io.lumeo.cluster.protocol;

import java.util.Comparator;
import java.util.Optional;

/// The version of the wire protocol and of the masters' log. Adjacent minor versions interoperate;
/// `docs/design/cluster-versions.md` defines what may change between them.
public record ProtocolVersion(int major, int minor) implements Comparable<ProtocolVersion> {
  /// The oldest version whose log entries and snapshots this build can read.
  public static final ProtocolVersion FIRST = new ProtocolVersion(1, 1);

  /// The version of this build.
  public static final ProtocolVersion CURRENT = new ProtocolVersion(1, 5);

  /// The oldest version that a running peer may have.
  public static final ProtocolVersion PREVIOUS = new ProtocolVersion(1, 4);

  private static final Comparator<ProtocolVersion> ORDER =
      Comparator.comparingInt(ProtocolVersion::major).thenComparingInt(ProtocolVersion::minor);

  /// Returns an error message with advice if the two versions cannot run in one cluster.
  public Optional<String> conflictWith(ProtocolVersion other) {
    var older = isBefore(other) ? this : other;
    var newer = isBefore(other) ? other : this;
    if (major != other.major || older.isBefore(FIRST)) {
      return Optional.of(
          ("protocols %s and %s are incompatible and use different data formats; migrate"
                  + " the volumes to a cluster that runs %s")
              .formatted(older, newer, newer));
    }
    if (newer.minor - older.minor > 1) {
      return Optional.of(
          ("protocols %s and %s are incompatible; upgrade to %s first, or stop all nodes"
                  + " and restart them with %s")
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

  /// Formats the version like `1.1`.
  @Override
  public String toString() {
    return major + "." + minor;
  }
}
