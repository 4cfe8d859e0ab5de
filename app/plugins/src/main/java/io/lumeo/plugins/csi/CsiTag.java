package io.lumeo.plugins.csi;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.storage.Volume;
import java.util.Locale;
import java.util.UUID;
import java.util.regex.Pattern;

/// The volume tags in which the driver keeps all of its state. They are set in the change that
/// creates the volume, so a crash cannot separate the two.
enum CsiTag {
  /// The hash of the name in the request. Marks a volume or snapshot as the driver's own.
  NAME,
  /// The hash of the parameters and the source in the request.
  REQUEST,
  /// The size in the request, in bytes. A clone reaches it in a second step.
  SIZE,
  /// The parameter `overcommit`, which also limits expansion.
  OVERCOMMIT,
  /// The ID of a snapshot's volume, which may have been deleted.
  SOURCE,
  /// The ID of a snapshot's group.
  GROUP;

  private static final Pattern PORTABLE_NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9.-]{0,62}");

  String with(Object value) {
    return "lumeo.csi.%s=%s".formatted(name().toLowerCase(Locale.ROOT), value);
  }

  /// The value of this tag; empty if the volume lacks it.
  String of(Volume volume) {
    var prefix = with("");
    return volume.tags().stream()
        .filter(tag -> tag.startsWith(prefix))
        .map(tag -> tag.substring(prefix.length()))
        .findFirst()
        .orElse("");
  }

  /// Maps any text to a valid tag value.
  static String hash(String text) {
    return UUID.nameUUIDFromBytes(text.getBytes(UTF_8)).toString();
  }

  /// The volume name for a name in a request, which may be any text.
  static String volumeName(String requested) {
    return PORTABLE_NAME.matcher(requested).matches() ? requested : "csi-" + hash(requested);
  }
}
