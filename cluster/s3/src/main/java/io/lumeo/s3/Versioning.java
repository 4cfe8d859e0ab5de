package io.lumeo.s3;

import io.lumeo.cluster.protocol.files.FileVersion;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// When versioning was enabled and suspended in a bucket. S3 calls a version `null` that was made
/// while it was not enabled. Ids only rise, so the id of a version tells when it was made.
///
/// Not every writer knows of a suspension: commands and mounts promise a number for each version.
/// So one that is made meanwhile is `null` only if its writer has marked it.
///
/// @param switches the ids after which it was enabled, suspended, enabled and so on; none while the
///   directory's rule keeps no versions
record Versioning(List<Long> switches) {
  static final Versioning OFF = new Versioning(List.of());

  /// Of a directory whose rule was not set through S3.
  static final Versioning ALWAYS = new Versioning(List.of(0L));

  private static final String MARK = "x-amz-null";

  static Versioning parse(String text) {
    return new Versioning(Arrays.stream(text.split(",")).map(Long::valueOf).toList());
  }

  String text() {
    return switches.stream().map(String::valueOf).collect(Collectors.joining(","));
  }

  boolean isOff() {
    return switches.isEmpty();
  }

  boolean isEnabled() {
    return switches.size() % 2 == 1;
  }

  boolean isSuspended() {
    return !isOff() && !isEnabled();
  }

  /// Enabled or suspended for the versions after this id.
  Versioning switchedAfter(long id, boolean enabled) {
    var more = isOff() && !enabled ? Stream.of(id, id) : Stream.of(id);
    return new Versioning(Stream.concat(switches.stream(), more).toList());
  }

  /// What a version that is written now needs in its metadata. A copy takes that along, so it holds
  /// only for this path and this suspension.
  Map<String, String> mark(String path) {
    return isSuspended()
        ? Map.of(MARK, Integer.toHexString((switches.getLast() + " " + path).hashCode()))
        : Map.of();
  }

  /// A delete marker has no metadata, and no bytes to lose.
  boolean isNull(FileVersion file) {
    var then = new Versioning(switches.stream().filter(id -> id < file.id()).toList());
    return !then.isEnabled()
        && (file.deleteMarker()
            || file.metadata().entrySet().containsAll(then.mark(file.path()).entrySet()));
  }

  /// As clients know it.
  String idOf(FileVersion file) {
    return isNull(file) ? Versions.NULL : Long.toString(file.id());
  }
}
