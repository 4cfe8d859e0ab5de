package io.lumeo.storage.plan;

import io.lumeo.common.Ulid;
import java.time.Instant;
import java.util.Locale;
import java.util.random.RandomGenerator;

/// A plan's id: a [Ulid]. The plan tags new volumes with it, so that recovery recognizes partially
/// created ones.
public record PlanId(String text) {

  /// Validates the text.
  ///
  /// @throws IllegalArgumentException if it is not a ULID
  public PlanId {
    if (!isValid(text)) {
      throw new IllegalArgumentException("'" + text + "' is not a plan id");
    }
  }

  /// Generates an id with this timestamp, truncated to milliseconds.
  public static PlanId generate(Instant timestamp, RandomGenerator random) {
    return new PlanId(Ulid.generate(timestamp, random).text());
  }

  /// Whether the text is a valid plan id.
  public static boolean isValid(String text) {
    return Ulid.isValid(text);
  }

  /// The plan's creation time. Planners use this instead of a clock, so that replanning before the
  /// first step gives the same plan.
  public Instant timestamp() {
    return new Ulid(text).timestamp();
  }

  /// An eight-character form for use in volume names.
  public String shortId() {
    return text.substring(text.length() - 8).toLowerCase(Locale.ROOT);
  }

  @Override
  public String toString() {
    return text;
  }
}
