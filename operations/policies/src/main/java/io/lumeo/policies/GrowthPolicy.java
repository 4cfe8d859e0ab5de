package io.lumeo.policies;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.policies.GrowthDecision.AddDevices;
import io.lumeo.policies.GrowthDecision.Blocked;
import io.lumeo.policies.GrowthDecision.Delegated;
import io.lumeo.policies.GrowthDecision.Grow;
import io.lumeo.policies.GrowthDecision.Nothing;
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
public final class GrowthPolicy {
  /// The most extra steps for a fast fill, so that a burst cannot take the whole group.
  private static final int MORE_STEPS = 3;

  /// The step for a system that only takes percentages, when the rule gives a size.
  private static final int STEP_OF_SYSTEMS_PERCENT = 20;

  private static final Duration NEVER = Duration.ofSeconds(Long.MAX_VALUE);

  private final GrowthFacts facts;
  private final GrowthFacts.Room room;
  private final GrowthRule rule;
  private final Instant now;

  private GrowthPolicy(GrowthFacts facts, GrowthRule rule, Instant now) {
    this.facts = facts;
    this.room = facts.room();
    this.rule = rule;
    this.now = now;
  }

  /// Returns the decision at `now`.
  public static GrowthDecision decide(GrowthFacts facts, GrowthRule rule, Instant now) {
    var policy = new GrowthPolicy(facts, rule, now);
    return switch (rule.mode()) {
      case DELEGATE -> policy.delegated();
      case MANAGED -> policy.managed();
    };
  }

  /// The free space that the group needs for the next step, including the reserve. 0 for what no
  /// longer grows or is extended by its system.
  public static long roomForNextStep(GrowthFacts facts, GrowthRule rule) {
    return switch (rule.mode()) {
      case DELEGATE -> 0;
      case MANAGED -> new GrowthPolicy(facts, rule, Instant.EPOCH).roomForNextStep();
    };
  }

  private long roomForNextStep() {
    var left = most() - facts.sizeBytes();
    if (left < room.unitBytes()) {
      return 0;
    }
    var to = facts.sizeBytes() + ByteMath.roundDown(Math.min(step(), left), room.unitBytes());
    return ByteMath.plus(cost(to), rule.reserve().of(room.sizeBytes()));
  }

  private GrowthDecision delegated() {
    var self = facts.selfExtension();
    var warnings = new ArrayList<String>();
    if (facts.target() == GrowthTarget.FILE_SYSTEM) {
      warnings.add("file system growth cannot be delegated; set the growth mode to managed");
    } else if (facts.target() == GrowthTarget.SNAPSHOT_STORE) {
      // A system has one rule for all snapshot stores, which no pool reports.
      return new Delegated(leftToItsSystem(), null, List.of(), List.of());
    } else if (self == null) {
      warnings.add(
          "auto-extend is disabled in the storage system; set its threshold below 100, or"
              + " set the growth mode to managed");
    } else if (!self.monitored()) {
      warnings.add(
          "auto-extend is set to %d %%, but the pool is not monitored; enable monitoring"
              .formatted(self.thresholdPercent()));
    }
    return new Delegated(
        leftToItsSystem(),
        facts.target() == GrowthTarget.POOL_DATA ? toTell(self) : null,
        warnings,
        self == null ? List.of() : beyond(self));
  }

  private String leftToItsSystem() {
    return "%s is %s full; extension is delegated to the storage system".formatted(facts.name(), fill());
  }

  /// The self-extension settings that a pool needs to follow the rule, or null. A system with its
  /// own maximum stores them as sizes, so the percentages drift as the pool grows.
  private Pool.@Nullable AutoExtendRule toTell(Pool.@Nullable AutoExtendRule self) {
    var step =
        switch (rule.step()) {
          case Amount.Percent(var percent) -> percent;
          case Amount.Bytes _ -> STEP_OF_SYSTEMS_PERCENT;
        };
    if (self != null
        && self.monitored()
        && (self.maximumBytes() != null
            || (self.thresholdPercent() == rule.thresholdPercent()
                && self.stepPercent() == step))) {
      return null;
    }
    return new Pool.AutoExtendRule(rule.thresholdPercent(), step, true, rule.maximumBytes());
  }

  private List<String> beyond(Pool.AutoExtendRule self) {
    var beyond = new ArrayList<String>();
    var step =
        ByteMath.roundUp(ByteMath.percent(facts.sizeBytes(), self.stepPercent()), room.unitBytes());
    var next = ByteMath.plus(facts.sizeBytes(), step);
    var maximum = rule.maximumBytes();
    if (maximum != null && next > maximum && self.maximumBytes() == null) {
      beyond.add(
          ("the next auto-extend step grows it to %s, above its maximum of %s, which the"
              + " storage system does not enforce")
              .formatted(HumanFormat.approximateBytes(next), HumanFormat.approximateBytes(maximum)));
    }
    var cost = cost(next);
    if (cost > room.freeBytes()) {
      beyond.add(
          "the next auto-extend step needs %s, but the volume group has %s free; add a device"
              .formatted(HumanFormat.approximateBytes(cost), HumanFormat.approximateBytes(room.freeBytes())));
    } else if (cost > available(0)) {
      beyond.add(
          "the next auto-extend step needs %s and would use the reserve of %s"
              .formatted(HumanFormat.approximateBytes(cost), rule.reserve().words()));
    }
    return beyond;
  }

  private GrowthDecision managed() {
    var unfixable = unfixable();
    if (unfixable != null) {
      return unfixable;
    }
    var trigger = trigger();
    if (trigger == null) {
      return new Nothing(restful());
    }
    var wait = coolDownLeft();
    if (!wait.isZero() && !isFullWithin(wait)) {
      return new Nothing(
          "%s, but it was extended %s ago; the cool-down ends in %s"
              .formatted(
                  trigger, HumanFormat.duration(rule.coolDown().minus(wait)), HumanFormat.duration(wait)));
    }
    return grow(trigger);
  }

  /// The decision for problems that no extension would fix.
  private @Nullable GrowthDecision unfixable() {
    var name = facts.name();
    if (facts.target() == GrowthTarget.SNAPSHOT_STORE
        && facts.health().state() == HealthStatus.State.INVALID) {
      // LVM extends it all the same, exits 0, and the snapshot stays dead.
      return new Nothing("%s has overflowed; extending it would not recover it".formatted(name));
    }
    if (facts.health().state() == HealthStatus.State.FAILED
        || facts.health().state() == HealthStatus.State.READ_ONLY) {
      return new Blocked(
          0,
          "%s cannot be modified: %s".formatted(name, facts.health().reason()),
          List.of("repair it first; see the manual"));
    }
    var self = facts.selfExtension();
    if (self != null && self.monitored()) {
      return new Blocked(
          0,
          "%s is already auto-extended by the storage system at %d %% and would be extended twice"
              .formatted(name, self.thresholdPercent()),
          List.of("set the growth mode to delegate", "disable auto-extend in the storage system"));
    }
    return null;
  }

  /// Returns the reason to extend, or null if there is none.
  private @Nullable String trigger() {
    var size = facts.usage().sizeBytes();
    var limit = ByteMath.percent(size, rule.thresholdPercent());
    if (size > 0 && facts.usage().usedBytes() >= limit) {
      return "%s is %s full, at or over %d %%"
          .formatted(facts.name(), fill(), rule.thresholdPercent());
    }
    if (size > 0 && isFullWithin(rule.leadTime())) {
      return "%s is %s full and may be full in %s, within %s"
          .formatted(
              facts.name(), fill(), HumanFormat.duration(timeToFull()), HumanFormat.duration(rule.leadTime()));
    }
    return null;
  }

  private String restful() {
    var end = timeToFull();
    return "%s is %s full, below %d %%%s"
        .formatted(
            facts.name(),
            fill(),
            rule.thresholdPercent(),
            end.equals(NEVER)
                ? ""
                : ", and full in %s at the earliest".formatted(HumanFormat.duration(end)));
  }

  /// The remaining cool-down. A growth in the future came from a wrong clock and is ignored.
  private Duration coolDownLeft() {
    var last = facts.lastGrownAt();
    if (last == null || last.isAfter(now)) {
      return Duration.ZERO;
    }
    var left = rule.coolDown().minus(Duration.between(last, now));
    return left.isPositive() ? left : Duration.ZERO;
  }

  private GrowthDecision grow(String trigger) {
    if (facts.obstacle() != null) {
      return new Blocked(
          0, "%s, and cannot grow: %s".formatted(trigger, facts.obstacle()), List.of());
    }
    var unit = room.unitBytes();
    var size = facts.sizeBytes();
    var step = step();
    var steps = Math.max(1, ByteMath.parts(shortOfThreshold(0), step));
    var fast = Math.min(ByteMath.parts(shortOfThreshold(inflow()), step), steps + MORE_STEPS);
    var wanted = ByteMath.plus(size, ByteMath.times(step, Math.max(steps, fast)));
    var most = most();
    if (most - size < unit) {
      return atMaximum(trigger, most);
    }
    var to = size + ByteMath.roundDown(Math.min(wanted, most) - size, unit);
    return into(to, trigger + why(steps, fast, wanted, most));
  }

  private long step() {
    return Math.max(
        room.unitBytes(), ByteMath.roundUp(rule.step().of(facts.sizeBytes()), room.unitBytes()));
  }

  /// The growth needed to stay under the threshold after `more` is written.
  private long shortOfThreshold(long more) {
    var used = ByteMath.plus(facts.usage().usedBytes(), more);
    var needed = ByteMath.plus(ByteMath.scale(used, 100, rule.thresholdPercent()), 1);
    return Math.max(0, needed - facts.usage().sizeBytes());
  }

  /// The bytes expected until it may grow again and a person has had time to act.
  private long inflow() {
    var rate = facts.fillBytesPerHour();
    var span = rule.coolDown().compareTo(rule.leadTime()) > 0 ? rule.coolDown() : rule.leadTime();
    return rate == null ? 0 : ByteMath.scale(rate, span.toSeconds(), 3600);
  }

  private String why(long steps, long fast, long wanted, long most) {
    var why = new StringBuilder();
    if (fast > steps) {
      why.append(
          "; %d steps of %s instead of %d, because it fills at %s per hour"
              .formatted(
                  fast,
                  rule.step().words(),
                  steps,
                  HumanFormat.approximateBytes(
                      facts.fillBytesPerHour() == null ? 0 : facts.fillBytesPerHour())));
    } else if (steps > 1) {
      why.append("; %d steps of %s bring it below the threshold".formatted(steps, rule.step().words()));
    }
    if (wanted > most) {
      why.append("; capped at its maximum of ").append(HumanFormat.approximateBytes(most));
    }
    return why.toString();
  }

  private long most() {
    var maximum = rule.maximumBytes() == null ? Long.MAX_VALUE : rule.maximumBytes();
    var limit = facts.limitBytes() == null ? Long.MAX_VALUE : facts.limitBytes();
    return Math.min(maximum, limit);
  }

  private Blocked atMaximum(String trigger, long most) {
    var help = new ArrayList<String>();
    if (facts.limitBytes() == null || most < facts.limitBytes()) {
      help.add("raise its maximum");
    }
    help.add(
        switch (facts.target()) {
          case POOL_DATA -> "delete snapshots or volumes, or trim the file systems on it";
          case POOL_METADATA -> "delete snapshots, or use a pool of larger chunks";
          case SNAPSHOT_STORE -> "delete the snapshot before it is lost, or take a newer one";
          case FILE_SYSTEM -> "delete files";
        });
    return new Blocked(
        0,
        "%s, and is at its maximum of %s".formatted(trigger, HumanFormat.approximateBytes(most)),
        List.copyOf(help));
  }

  /// Extends to `to` if there is space; otherwise requests spare devices, or uses the remaining
  /// space.
  private GrowthDecision into(long to, String reason) {
    var size = facts.sizeBytes();
    var cost = cost(to);
    var available = available(0);
    if (cost <= available) {
      return new Grow(size, to, cost, reason);
    }
    var shortage =
        "the volume group has %s free beyond its reserve of %s, but needs %s"
            .formatted(HumanFormat.approximateBytes(available), rule.reserve().words(), HumanFormat.approximateBytes(cost));
    var devices = devicesFor(cost);
    if (!devices.isEmpty()) {
      return new AddDevices(devices, "%s; %s".formatted(reason, shortage));
    }
    var less = fitting(available);
    if (less - size >= room.unitBytes()) {
      return new Grow(
          size,
          less,
          cost(less),
          "%s; cannot reach %s because %s".formatted(reason, HumanFormat.approximateBytes(to), shortage));
    }
    return new Blocked(
        cost - available,
        "%s; %s".formatted(reason, shortage),
        List.of(
            "add a device of at least %s to the volume group".formatted(HumanFormat.approximateBytes(cost - available)),
            "list spare devices in the growth rule",
            "delete unneeded volumes in the volume group"));
  }

  /// The group space needed to grow to `to` bytes.
  private long cost(long to) {
    var growth = ByteMath.times(to - facts.sizeBytes(), room.copies());
    var spare =
        facts.target() == GrowthTarget.POOL_METADATA
            ? Math.max(0, to - room.spareMetadataBytes())
            : 0;
    return ByteMath.plus(growth, spare);
  }

  /// Returns the space available for extension after adding `added` bytes of devices.
  private long available(long added) {
    var reserve = rule.reserve().of(ByteMath.plus(room.sizeBytes(), added));
    var free = ByteMath.plus(room.freeBytes(), added);
    return free <= reserve ? 0 : ByteMath.roundDown(free - reserve, room.unitBytes());
  }

  /// Returns the first spare devices that together cover `cost`, or all of them if they do not
  /// suffice.
  private List<String> devicesFor(long cost) {
    var devices = new ArrayList<String>();
    var added = 0L;
    for (var device : room.spareDevices()) {
      if (available(added) >= cost) {
        break;
      }
      // The group's own metadata takes a unit of each device.
      var usable =
          ByteMath.roundDown(Math.max(0, device.sizeBytes() - room.unitBytes()), room.unitBytes());
      if (usable > 0) {
        added = ByteMath.plus(added, usable);
        devices.add(device.path());
      }
    }
    return List.copyOf(devices);
  }

  /// The largest size that `available` bytes pay for.
  private long fitting(long available) {
    var size = facts.sizeBytes();
    if (facts.target() != GrowthTarget.POOL_METADATA) {
      return size + ByteMath.roundDown(available / room.copies(), room.unitBytes());
    }
    var left = available - Math.max(0, size - room.spareMetadataBytes());
    return left <= 0
        ? size
        : size + ByteMath.roundDown(left / (room.copies() + 1), room.unitBytes());
  }

  private String fill() {
    return HumanFormat.percent(facts.usage().ratio());
  }

  private boolean isFullWithin(Duration span) {
    return timeToFull().compareTo(span) < 0;
  }

  /// The earlier of the forecast's time to full and the current rate's.
  private Duration timeToFull() {
    var forecast = facts.timeToFull() == null ? NEVER : facts.timeToFull();
    var rate = facts.fillBytesPerHour();
    if (rate == null || rate <= 0) {
      return forecast;
    }
    var byRate = Duration.ofSeconds(ByteMath.scale(facts.usage().freeBytes(), 3600, rate));
    return forecast.compareTo(byRate) < 0 ? forecast : byRate;
  }
}
