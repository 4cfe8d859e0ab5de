package io.lumeo.policies;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.policies.AutoExtendDecision.AddDevices;
import io.lumeo.policies.AutoExtendDecision.Blocked;
import io.lumeo.policies.AutoExtendDecision.Delegated;
import io.lumeo.policies.AutoExtendDecision.Grow;
import io.lumeo.policies.AutoExtendDecision.NoAction;
import io.lumeo.storage.Pool;
import io.lumeo.storage.health.HealthStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Decides whether to auto-extend an object, and by how much.
///
/// An extension never exceeds the maximum or uses the volume group's reserve. It takes several
/// steps if usage is far above the threshold or rising too fast for one.
public final class AutoExtendPolicy {
  /// The most extra steps for a fast fill, so that a burst cannot take the whole group.
  private static final int MAX_EXTRA_STEPS = 3;

  /// The usage from which a forecast triggers an extension. It bounds the size by what is stored,
  /// however wrong the forecast is. It must exceed dm-thin's metadata reserve of 10 %, which counts
  /// as used and grows with each extension.
  private static final int MIN_FORECAST_USAGE_PERCENT = 25;

  /// The step for a system that only takes percentages, when the rule gives a size.
  private static final int DELEGATED_STEP_PERCENT = 20;

  private static final Duration NEVER = Duration.ofSeconds(Long.MAX_VALUE);

  private final AutoExtendInputs inputs;
  private final AutoExtendInputs.BackingSpace space;
  private final GrowthRule rule;
  private final Instant now;

  private AutoExtendPolicy(AutoExtendInputs inputs, GrowthRule rule, Instant now) {
    this.inputs = inputs;
    this.space = inputs.backingSpace();
    this.rule = rule;
    this.now = now;
  }

  /// Returns the decision at `now`.
  public static AutoExtendDecision decide(AutoExtendInputs inputs, GrowthRule rule, Instant now) {
    var policy = new AutoExtendPolicy(inputs, rule, now);
    return switch (rule.mode()) {
      case DELEGATE -> policy.delegated();
      case MANAGED -> policy.managed();
    };
  }

  /// The free space that the group needs for the next step, including the reserve. 0 for what no
  /// longer grows or is extended by its system.
  public static long bytesForNextStep(AutoExtendInputs inputs, GrowthRule rule) {
    return switch (rule.mode()) {
      case DELEGATE -> 0;
      case MANAGED -> new AutoExtendPolicy(inputs, rule, Instant.EPOCH).bytesForNextStep();
    };
  }

  private long bytesForNextStep() {
    var left = maxBytes() - inputs.sizeBytes();
    if (left < space.unitBytes()) {
      return 0;
    }
    var to = inputs.sizeBytes() + ByteMath.roundDown(Math.min(step(), left), space.unitBytes());
    return ByteMath.plus(cost(to), rule.reserve().toBytes(space.sizeBytes()));
  }

  private AutoExtendDecision delegated() {
    var autoExtend = inputs.autoExtend();
    var warnings = new ArrayList<String>();
    if (inputs.target() == AutoExtendTargetKind.FILE_SYSTEM) {
      warnings.add("file system growth cannot be delegated; set the growth mode to managed");
    } else if (inputs.target() == AutoExtendTargetKind.SNAPSHOT_STORE) {
      // A system has one rule for all snapshot stores, which no pool reports.
      return new Delegated(delegatedReason(), null, List.of(), List.of());
    } else if (autoExtend == null) {
      warnings.add(
          "auto-extend is disabled in the storage system; set its threshold below 100, or"
              + " set the growth mode to managed");
    } else if (!autoExtend.monitored()) {
      warnings.add(
          "auto-extend is set to %d %%, but the pool is not monitored; enable monitoring"
              .formatted(autoExtend.thresholdPercent()));
    }
    return new Delegated(
        delegatedReason(),
        inputs.target() == AutoExtendTargetKind.POOL_DATA ? settingsToApply(autoExtend) : null,
        warnings,
        autoExtend == null ? List.of() : exceededLimits(autoExtend));
  }

  private String delegatedReason() {
    return "%s is %s full; extension is delegated to the storage system"
        .formatted(inputs.name(), fill());
  }

  /// The self-extension settings that a pool needs to follow the rule, or null. A pool keeps its
  /// own maximum unless the rule has one.
  private Pool.@Nullable AutoExtendRule settingsToApply(Pool.@Nullable AutoExtendRule autoExtend) {
    var step =
        switch (rule.step()) {
          case SizeOrPercent.Percent(var percent) -> percent;
          case SizeOrPercent.Bytes _ -> DELEGATED_STEP_PERCENT;
        };
    var ownMaximum = autoExtend == null ? null : autoExtend.maximumBytes();
    var maximum = rule.maximumBytes() == null ? ownMaximum : rule.maximumBytes();
    if (autoExtend != null
        && autoExtend.monitored()
        && autoExtend.thresholdPercent() == rule.thresholdPercent()
        && autoExtend.stepPercent() == step
        && (ownMaximum == null || ownMaximum.equals(maximum))) {
      return null;
    }
    return new Pool.AutoExtendRule(rule.thresholdPercent(), step, true, maximum);
  }

  private List<String> exceededLimits(Pool.AutoExtendRule autoExtend) {
    var exceededLimits = new ArrayList<String>();
    var step =
        ByteMath.roundUp(
            ByteMath.percent(inputs.sizeBytes(), autoExtend.stepPercent()), space.unitBytes());
    var next = ByteMath.plus(inputs.sizeBytes(), step);
    var maximum = rule.maximumBytes();
    if (maximum != null && next > maximum && autoExtend.maximumBytes() == null) {
      exceededLimits.add(
          ("the next auto-extend step grows it to %s, above its maximum of %s, which the"
                  + " storage system does not enforce")
              .formatted(HumanFormat.bytes(next), HumanFormat.bytes(maximum)));
    }
    var cost = cost(next);
    if (cost > space.freeBytes()) {
      exceededLimits.add(
          "the next auto-extend step needs %s, but the volume group has %s free; add a device"
              .formatted(HumanFormat.bytes(cost), HumanFormat.bytes(space.freeBytes())));
    } else if (cost > available(0)) {
      exceededLimits.add(
          "the next auto-extend step needs %s and would use the reserve of %s"
              .formatted(HumanFormat.bytes(cost), rule.reserve().format()));
    }
    return exceededLimits;
  }

  private AutoExtendDecision managed() {
    var unfixable = unfixable();
    if (unfixable != null) {
      return unfixable;
    }
    var trigger = trigger();
    if (trigger == null) {
      return new NoAction(noActionReason());
    }
    var wait = coolDownLeft();
    if (!wait.isZero() && !isFullWithin(wait)) {
      return new NoAction(
          "%s, but it was extended %s ago; the cool-down ends in %s"
              .formatted(
                  trigger,
                  HumanFormat.duration(rule.coolDown().minus(wait)),
                  HumanFormat.duration(wait)));
    }
    return grow(trigger);
  }

  /// The decision for problems that no extension would fix.
  private @Nullable AutoExtendDecision unfixable() {
    var name = inputs.name();
    if (inputs.target() == AutoExtendTargetKind.SNAPSHOT_STORE
        && inputs.health().state() == HealthStatus.State.INVALID) {
      // LVM extends it all the same, exits 0, and the snapshot stays dead.
      return new NoAction("%s has overflowed; extending it would not recover it".formatted(name));
    }
    if (inputs.target() == AutoExtendTargetKind.SNAPSHOT_STORE
        && inputs.limitBytes() != null
        && inputs.sizeBytes() >= inputs.limitBytes()) {
      return new NoAction("%s can hold all of its origin, so it cannot overflow".formatted(name));
    }
    if (inputs.health().state() == HealthStatus.State.FAILED
        || inputs.health().state() == HealthStatus.State.READ_ONLY) {
      return new Blocked(
          0,
          "%s cannot be modified: %s".formatted(name, inputs.health().reason()),
          List.of("repair it first; see the manual"));
    }
    var autoExtend = inputs.autoExtend();
    if (autoExtend != null && autoExtend.monitored()) {
      return new Blocked(
          0,
          "%s is already auto-extended by the storage system at %d %% and would be extended twice"
              .formatted(name, autoExtend.thresholdPercent()),
          List.of("set the growth mode to delegate", "disable auto-extend in the storage system"));
    }
    return null;
  }

  /// Returns the reason to extend, or null if there is none.
  private @Nullable String trigger() {
    if (isUsedTo(rule.thresholdPercent())) {
      return "%s is %s full, at or over %d %%"
          .formatted(inputs.name(), fill(), rule.thresholdPercent());
    }
    if (isUsedTo(MIN_FORECAST_USAGE_PERCENT) && isFullWithin(rule.leadTime())) {
      return "%s is %s full and may be full in %s, within the lead time of %s"
          .formatted(
              inputs.name(),
              fill(),
              HumanFormat.duration(timeToFull()),
              HumanFormat.duration(rule.leadTime()));
    }
    return null;
  }

  private boolean isUsedTo(int percent) {
    var size = inputs.usage().sizeBytes();
    return size > 0 && inputs.usage().usedBytes() >= ByteMath.percent(size, percent);
  }

  private String noActionReason() {
    var end = timeToFull();
    return "%s is %s full, below %d %%%s%s"
        .formatted(
            inputs.name(),
            fill(),
            rule.thresholdPercent(),
            end.equals(NEVER)
                ? ""
                : ", and full in %s at the earliest".formatted(HumanFormat.duration(end)),
            isFullWithin(rule.leadTime())
                ? "; a forecast extends it only from %d %% full"
                    .formatted(MIN_FORECAST_USAGE_PERCENT)
                : "");
  }

  /// The remaining cool-down. A growth in the future came from a wrong clock and is ignored.
  private Duration coolDownLeft() {
    var last = inputs.lastGrownAt();
    if (last == null || last.isAfter(now)) {
      return Duration.ZERO;
    }
    var left = rule.coolDown().minus(Duration.between(last, now));
    return left.isPositive() ? left : Duration.ZERO;
  }

  private AutoExtendDecision grow(String trigger) {
    if (inputs.obstacle() != null) {
      return new Blocked(
          0, "%s, and cannot grow: %s".formatted(trigger, inputs.obstacle()), List.of());
    }
    var unit = space.unitBytes();
    var size = inputs.sizeBytes();
    var step = step();
    var steps = Math.max(1, ByteMath.ceilDiv(shortOfThreshold(0), step));
    var fast =
        Math.min(ByteMath.ceilDiv(shortOfThreshold(inflow()), step), steps + MAX_EXTRA_STEPS);
    var wanted = ByteMath.plus(size, ByteMath.times(step, Math.max(steps, fast)));
    var maxBytes = maxBytes();
    if (maxBytes - size < unit) {
      return atMaximum(trigger, maxBytes);
    }
    var to = size + ByteMath.roundDown(Math.min(wanted, maxBytes) - size, unit);
    return extendTo(to, trigger + stepDetails(steps, fast, wanted, maxBytes));
  }

  private long step() {
    return Math.max(
        space.unitBytes(),
        ByteMath.roundUp(rule.step().toBytes(inputs.sizeBytes()), space.unitBytes()));
  }

  /// The growth needed to stay under the threshold after `more` is written.
  private long shortOfThreshold(long more) {
    var used = ByteMath.plus(inputs.usage().usedBytes(), more);
    var needed = ByteMath.plus(ByteMath.scale(used, 100, rule.thresholdPercent()), 1);
    return Math.max(0, needed - inputs.usage().sizeBytes());
  }

  /// The bytes expected until it may grow again and a person has had time to act.
  private long inflow() {
    var rate = inputs.fillBytesPerHour();
    var span = rule.coolDown().compareTo(rule.leadTime()) > 0 ? rule.coolDown() : rule.leadTime();
    return rate == null ? 0 : ByteMath.scale(rate, span.toSeconds(), 3600);
  }

  private String stepDetails(long steps, long fast, long wanted, long maxBytes) {
    var stepDetails = new StringBuilder();
    if (fast > steps) {
      stepDetails.append(
          "; %d steps of %s instead of %d, because it fills at %s per hour"
              .formatted(
                  fast,
                  rule.step().format(),
                  steps,
                  HumanFormat.bytes(
                      inputs.fillBytesPerHour() == null ? 0 : inputs.fillBytesPerHour())));
    } else if (steps > 1) {
      stepDetails.append(
          "; %d steps of %s bring it below the threshold".formatted(steps, rule.step().format()));
    }
    if (wanted > maxBytes) {
      stepDetails.append("; capped at its maximum of ").append(HumanFormat.bytes(maxBytes));
    }
    return stepDetails.toString();
  }

  private long maxBytes() {
    var maximum = rule.maximumBytes() == null ? Long.MAX_VALUE : rule.maximumBytes();
    var limit = inputs.limitBytes() == null ? Long.MAX_VALUE : inputs.limitBytes();
    return Math.min(maximum, limit);
  }

  private Blocked atMaximum(String trigger, long maxBytes) {
    var help = new ArrayList<String>();
    if (inputs.limitBytes() == null || maxBytes < inputs.limitBytes()) {
      help.add("raise its maximum");
    }
    help.add(
        switch (inputs.target()) {
          case POOL_DATA -> "delete snapshots or volumes, or trim the file systems on it";
          case POOL_METADATA -> "delete snapshots, or use a pool of larger chunks";
          case SNAPSHOT_STORE -> "delete the snapshot before it is lost, or take a newer one";
          case FILE_SYSTEM -> "delete files";
        });
    return new Blocked(
        0,
        "%s, and is at its maximum of %s".formatted(trigger, HumanFormat.bytes(maxBytes)),
        List.copyOf(help));
  }

  /// Extends to `to` if there is space; otherwise requests spare devices, or uses the remaining
  /// space.
  private AutoExtendDecision extendTo(long to, String reason) {
    var size = inputs.sizeBytes();
    var cost = cost(to);
    var available = available(0);
    if (cost <= available) {
      return new Grow(size, to, cost, reason);
    }
    var shortage =
        "the volume group has %s free beyond its reserve of %s, but needs %s"
            .formatted(
                HumanFormat.bytes(available), rule.reserve().format(), HumanFormat.bytes(cost));
    var devices = devicesFor(cost);
    if (!devices.isEmpty()) {
      return new AddDevices(devices, "%s; %s".formatted(reason, shortage));
    }
    var less = largestAffordableSize(available);
    if (less - size >= space.unitBytes()) {
      return new Grow(
          size,
          less,
          cost(less),
          "%s; cannot reach %s because %s".formatted(reason, HumanFormat.bytes(to), shortage));
    }
    return new Blocked(
        cost - available,
        "%s; %s".formatted(reason, shortage),
        List.of(
            "add a device of at least %s to the volume group"
                .formatted(HumanFormat.requiredBytes(cost - available)),
            "list spare devices in the growth rule",
            "delete unneeded volumes in the volume group"));
  }

  /// The group space needed to grow to `to` bytes.
  private long cost(long to) {
    var growth = ByteMath.times(to - inputs.sizeBytes(), space.copies());
    var spare =
        inputs.target() == AutoExtendTargetKind.POOL_METADATA
            ? Math.max(0, to - space.spareMetadataBytes())
            : 0;
    return ByteMath.plus(growth, spare);
  }

  /// Returns the space available for extension after adding `added` bytes of devices.
  private long available(long added) {
    var reserve = rule.reserve().toBytes(ByteMath.plus(space.sizeBytes(), added));
    var free = ByteMath.plus(space.freeBytes(), added);
    return free <= reserve ? 0 : ByteMath.roundDown(free - reserve, space.unitBytes());
  }

  /// Returns the first spare devices that together cover `cost`, or all of them if they do not
  /// suffice.
  private List<String> devicesFor(long cost) {
    var devices = new ArrayList<String>();
    var added = 0L;
    for (var device : space.spareDevices()) {
      if (available(added) >= cost) {
        break;
      }
      // The group's own metadata takes a unit of each device.
      var usable =
          ByteMath.roundDown(
              Math.max(0, device.sizeBytes() - space.unitBytes()), space.unitBytes());
      if (usable > 0) {
        added = ByteMath.plus(added, usable);
        devices.add(device.path());
      }
    }
    return List.copyOf(devices);
  }

  /// The largest size that `available` bytes pay for.
  private long largestAffordableSize(long available) {
    var size = inputs.sizeBytes();
    if (inputs.target() != AutoExtendTargetKind.POOL_METADATA) {
      return size + ByteMath.roundDown(available / space.copies(), space.unitBytes());
    }
    var left = available - Math.max(0, size - space.spareMetadataBytes());
    return left <= 0
        ? size
        : size + ByteMath.roundDown(left / (space.copies() + 1), space.unitBytes());
  }

  private String fill() {
    return HumanFormat.percent(inputs.usage().ratio());
  }

  private boolean isFullWithin(Duration span) {
    return timeToFull().compareTo(span) < 0;
  }

  /// The earlier of the forecast's time to full and the current rate's.
  private Duration timeToFull() {
    var forecast = inputs.timeToFull() == null ? NEVER : inputs.timeToFull();
    var rate = inputs.fillBytesPerHour();
    if (rate == null || rate <= 0) {
      return forecast;
    }
    var byRate = Duration.ofSeconds(ByteMath.scale(inputs.usage().freeBytes(), 3600, rate));
    return forecast.compareTo(byRate) < 0 ? forecast : byRate;
  }
}
