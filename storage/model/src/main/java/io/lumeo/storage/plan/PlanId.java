package io.lumeo.storage.plan;

import io.lumeo.common.Ulid;
import java.time.Instant;
import java.util.Locale;
import java.util.random.RandomGenerator;

/// A plan's id: a [Ulid]. What the plan creates is tagged with it, so that recovery recognizes
/// half-made volumes.
public record PlanId(String text) {

  /// Checks its form.
  public PlanId {
    if (!isOne(text)) {
      throw new IllegalArgumentException("'" + text + "' is not the name of a plan");
    }
  }

  /// A new name for a plan that is made at that moment, to the millisecond.
  public static PlanId at(Instant moment, RandomGenerator random) {
    return new PlanId(Ulid.at(moment, random).text());
  }

  /// Whether that is the name of a plan.
  public static boolean isOne(String text) {
    return Ulid.isOne(text);
  }

  /// When the plan was made. Planners use this instead of a clock, so that replanning before the
  /// first step gives the same plan.
  public Instant moment() {
    return new Ulid(text).moment();
  }

  /// A few letters for the names of volumes, where the whole would be too long.
  public String brief() {
    return text.substring(text.length() - 8).toLowerCase(Locale.ROOT);
  }

  @Override
  public String toString() {
    return text;
  }
}
