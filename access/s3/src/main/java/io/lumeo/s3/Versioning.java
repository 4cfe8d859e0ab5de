package io.lumeo.s3;

import io.lumeo.cluster.protocol.FileVersion;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// When versioning was enabled and suspended in a bucket. S3 calls a version `null` that was made
/// while it was not enabled. Ids only rise, so the id of a version tells whether it is one.
///
/// @param switches the ids after which it was enabled, suspended, enabled and so on; none while the
///   folder's rule keeps no versions
record Versioning(List<Long> switches) {
  static final Versioning OFF = new Versioning(List.of());

  /// Of a folder whose rule was not set through S3.
  static final Versioning ALWAYS = new Versioning(List.of(0L));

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

  boolean isNull(FileVersion file) {
    return switches.stream().filter(id -> id < file.id()).count() % 2 == 0;
  }

  /// As clients know it.
  String idOf(FileVersion file) {
    return isNull(file) ? Versions.NULL : Long.toString(file.id());
  }
}
