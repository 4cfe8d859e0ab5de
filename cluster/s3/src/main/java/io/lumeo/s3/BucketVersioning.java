package io.lumeo.s3;

import io.lumeo.cluster.protocol.files.FileVersion;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The history of a bucket's versioning state. In S3, a version created while versioning is not
/// enabled has the ID `null`. IDs increase monotonically, so a version's ID identifies the state at
/// its creation.
///
/// The CLI and mounts are unaware of suspension and always return numeric IDs. A version created
/// during a suspension is therefore `null` only if its writer marked it.
///
/// @param transitions the IDs after which versioning was enabled, suspended, enabled and so on;
///   empty while the directory rule keeps no versions
record BucketVersioning(List<Long> transitions) {
  static final BucketVersioning OFF = new BucketVersioning(List.of());

  /// The state of a directory whose rule was not set through S3.
  static final BucketVersioning ALWAYS = new BucketVersioning(List.of(0L));

  private static final String NULL_MARKER_KEY = "x-amz-null";

  static BucketVersioning parse(String text) {
    return new BucketVersioning(Arrays.stream(text.split(",")).map(Long::valueOf).toList());
  }

  String text() {
    return transitions.stream().map(String::valueOf).collect(Collectors.joining(","));
  }

  boolean isOff() {
    return transitions.isEmpty();
  }

  boolean isEnabled() {
    return transitions.size() % 2 == 1;
  }

  boolean isSuspended() {
    return !isOff() && !isEnabled();
  }

  /// Enabled or suspended for the versions after this id.
  BucketVersioning withTransition(long id, boolean enabled) {
    var more = isOff() && !enabled ? Stream.of(id, id) : Stream.of(id);
    return new BucketVersioning(Stream.concat(transitions.stream(), more).toList());
  }

  /// Returns the metadata that marks a new version as `null`. Copies inherit metadata, so the
  /// marker is valid only for this path and this suspension.
  Map<String, String> nullMarker(String path) {
    return isSuspended()
        ? Map.of(
            NULL_MARKER_KEY, Integer.toHexString((transitions.getLast() + " " + path).hashCode()))
        : Map.of();
  }

  /// A delete marker has no metadata, and no bytes to lose.
  boolean isNull(FileVersion file) {
    var then = new BucketVersioning(transitions.stream().filter(id -> id < file.id()).toList());
    return !then.isEnabled()
        && (file.deleteMarker()
            || file.metadata().entrySet().containsAll(then.nullMarker(file.path()).entrySet()));
  }

  /// Returns the version ID that S3 clients see.
  String idOf(FileVersion file) {
    return isNull(file) ? ObjectVersionResolver.NULL : Long.toString(file.id());
  }
}
