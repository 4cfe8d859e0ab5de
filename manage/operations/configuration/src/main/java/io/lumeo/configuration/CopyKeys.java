package io.lumeo.configuration;

import java.time.Duration;
import java.util.List;

/// The keys of a policy's `copies:`.
final class CopyKeys {
  private static final Key<String> TO =
      Key.required(
          "to", Scalars.reference(Reading.Names.HOST), "the host that is to have copies, by name");
  private static final Key<String> POOL =
      Key.optional(
          "pool",
          Scalar.matching(
              "a thin pool with its group, such as vg0/thin",
              "^[A-Za-z0-9+_.][A-Za-z0-9+_.-]*/[A-Za-z0-9+_.][A-Za-z0-9+_.-]*$",
              text -> text),
          "the thin pool there that holds them; needed only if the host has several");
  private static final Key<Duration> MAXIMUM_AGE =
      Key.defaulting(
          "maximumAge",
          Scalars.duration(Duration.ofMinutes(10), Duration.ofDays(3650)),
          Duration.ofDays(2),
          "2d",
          "how old the newest copy may be before it is said");

  static final Section<CopyClaim> SHAPE =
      Section.of(
          "copies",
          "Copies of a policy's snapshots on another host",
          List.of(TO, POOL, PolicyKeys.RETENTION, PolicyKeys.VERIFICATION, MAXIMUM_AGE),
          values ->
              new CopyClaim(
                  values.get(TO),
                  values.find(POOL),
                  values.get(PolicyKeys.RETENTION),
                  values.find(PolicyKeys.VERIFICATION),
                  values.get(MAXIMUM_AGE),
                  values.place(),
                  values.path()));

  private CopyKeys() {}
}
