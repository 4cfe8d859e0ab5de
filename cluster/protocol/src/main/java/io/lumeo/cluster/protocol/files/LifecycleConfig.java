package io.lumeo.cluster.protocol.files;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// The lifecycle rules of a bucket. If several rules match an object, the earliest expiry applies.
public record LifecycleConfig(List<LifecycleRule> rules) {
  public static final LifecycleConfig NONE = new LifecycleConfig(List.of());

  /// The time at which a current version expires, and the rule that expires it.
  public record Expiration(Instant at, String ruleId) {}

  /// Returns the expiration of a current version.
  public Optional<Expiration> expiration(FileVersion file) {
    return rules.stream()
        .flatMap(rule -> rule.expiration(file).map(at -> new Expiration(at, rule.id())).stream())
        .min(Comparator.comparing(Expiration::at));
  }
}
