package io.lumeo.cluster.protocol;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/// The release and protocol version that a node runs.
///
/// @param release `MAJOR.MINOR.PATCH`
public record SoftwareVersion(String release, ProtocolVersion protocol) {
  /// The version of this build.
  public static final SoftwareVersion CURRENT =
      new SoftwareVersion(readRelease(), ProtocolVersion.CURRENT);

  /// Formats the version as `RELEASE (protocol MAJOR.MINOR)`.
  @Override
  public String toString() {
    return "%s (protocol %s)".formatted(release, protocol);
  }

  private static String readRelease() {
    try (var text =
        Objects.requireNonNull(SoftwareVersion.class.getResourceAsStream("release.txt"))) {
      return new String(text.readAllBytes(), StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
