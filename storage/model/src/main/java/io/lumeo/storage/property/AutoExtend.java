package io.lumeo.storage.property;

import io.lumeo.common.text.UnitFormat;
import io.lumeo.storage.Pool;
import java.util.HashMap;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// When and how far a pool grows: the value of [PropertyTable#AUTO_EXTEND]. In a request, a null
/// maximum keeps the pool's current one.
public sealed interface AutoExtend {

  /// The maximum of a pool that only its disk or volume group limits.
  long UNLIMITED = Long.MAX_VALUE;

  /// The threshold of a request that has none.
  int DEFAULT_THRESHOLD_PERCENT = 80;

  /// The step of a request that has none.
  int DEFAULT_STEP_PERCENT = 20;

  /// The pool keeps its size.
  record Off() implements AutoExtend {
    @Override
    public @Nullable Long maximumBytes() {
      return null;
    }
  }

  /// Grows by a percentage of the current size.
  record ByPercent(int thresholdPercent, int stepPercent, @Nullable Long maximumBytes)
      implements AutoExtend {
    /// The rule of a pool that follows this setting.
    public Pool.AutoExtendRule toRule() {
      return new Pool.AutoExtendRule(
          thresholdPercent, stepPercent, true, limitBytes().orElse(null));
    }
  }

  /// Grows by a fixed size.
  ///
  /// @param thresholdPercent null to grow at the [low-water mark][PropertyTable#LOW_WATER]
  record BySize(@Nullable Integer thresholdPercent, long stepBytes, @Nullable Long maximumBytes)
      implements AutoExtend {}

  /// A request that changes only the maximum.
  record UpTo(Long maximumBytes) implements AutoExtend {}

  /// The size limit in bytes, [#UNLIMITED], or null.
  @Nullable Long maximumBytes();

  /// The maximum, if it is given and limits the size.
  default Optional<Long> limitBytes() {
    return Optional.ofNullable(maximumBytes()).filter(bytes -> bytes != UNLIMITED);
  }

  /// The setting that results if this request replaces `current`. An omitted maximum is kept. A
  /// maximum alone keeps the rest, or starts growth with the defaults.
  default AutoExtend appliedTo(AutoExtend current) {
    long maximum =
        Objects.requireNonNullElse(
            maximumBytes(), Objects.requireNonNullElse(current.maximumBytes(), UNLIMITED));
    return switch (this instanceof UpTo ? current : this) {
      case ByPercent(var at, var step, _) -> new ByPercent(at, step, maximum);
      case BySize(var at, var step, _) -> new BySize(at, step, maximum);
      case Off _, UpTo _ ->
          this instanceof Off
              ? this
              : new ByPercent(DEFAULT_THRESHOLD_PERCENT, DEFAULT_STEP_PERCENT, maximum);
    };
  }

  /// The setting with which a pool follows a rule; [Off] for null.
  static AutoExtend of(Pool.@Nullable AutoExtendRule rule) {
    return rule == null
        ? new Off()
        : new ByPercent(
            rule.thresholdPercent(),
            rule.stepPercent(),
            Objects.requireNonNullElse(rule.maximumBytes(), UNLIMITED));
  }

  /// The request for a fixed step, which 0 turns off, or for a maximum. Null if neither is given.
  static @Nullable AutoExtend ofStep(@Nullable Long stepBytes, @Nullable Long maximumBytes) {
    if (stepBytes == null) {
      return maximumBytes == null ? null : new UpTo(maximumBytes);
    }
    return stepBytes == 0 && maximumBytes == null
        ? new Off()
        : new BySize(null, stepBytes, maximumBytes);
  }

  /// Parses the result of [#format], or `on`. Empty if the text is malformed.
  ///
  /// @throws IllegalArgumentException if a size is invalid
  static Optional<AutoExtend> parse(String text) {
    if (text.equals("off")) {
      return Optional.of(new Off());
    }
    var syntax = Pattern.compile("at:[0-9]{1,4}%?|step:([0-9]{1,4}%|[^%]+)|max:.+");
    var parts = new HashMap<String, String>();
    for (var part : text.equals("on") ? new String[0] : text.split(",", -1)) {
      var pair = part.split(":", 2);
      if (!syntax.matcher(part).matches() || parts.put(pair[0], pair[1]) != null) {
        return Optional.empty();
      }
    }
    var at = Optional.ofNullable(parts.get("at")).map(AutoExtend::percent);
    var step = parts.getOrDefault("step", DEFAULT_STEP_PERCENT + "%");
    if (step.matches("[1-9][0-9]{0,2}")) {
      throw new IllegalArgumentException(
          "the step has no unit; write step:%1$s%% or step:%1$sG".formatted(step));
    }
    var maximum =
        Optional.ofNullable(parts.get("max"))
            .map(size -> size.equals("none") ? UNLIMITED : UnitFormat.parseSize(size))
            .orElse(null);
    if (maximum != null && parts.size() == 1) {
      return Optional.of(new UpTo(maximum));
    }
    return Optional.of(
        step.endsWith("%")
            ? new ByPercent(at.orElse(DEFAULT_THRESHOLD_PERCENT), percent(step), maximum)
            : new BySize(at.orElse(null), UnitFormat.parseSize(step), maximum));
  }

  /// Formats the setting: `at:80%,step:20%,max:1T`.
  default String format() {
    var maximum = "max:" + limitBytes().map(UnitFormat::formatWithUnit).orElse("none");
    var suffix = maximumBytes() == null ? "" : "," + maximum;
    return switch (this) {
      case Off _ -> "off";
      case UpTo _ -> maximum;
      case ByPercent(var at, var step, _) -> "at:" + at + "%,step:" + step + "%" + suffix;
      case BySize(var at, var step, _) ->
          (at == null ? "" : "at:" + at + "%,")
              + "step:"
              + UnitFormat.formatWithUnit(step)
              + suffix;
    };
  }

  /// Whether the threshold is 1 to 99 %, and the step and maximum are positive.
  default boolean isInRange() {
    return limitBytes().orElse(1L) > 0
        && switch (this) {
          case Off _, UpTo _ -> true;
          case ByPercent(var at, var step, _) -> at >= 1 && at <= 99 && step >= 1 && step <= 1000;
          case BySize(var at, var step, _) -> (at == null || (at >= 1 && at <= 99)) && step > 0;
        };
  }

  private static int percent(String text) {
    return Integer.parseInt(text.replace("%", ""));
  }
}
