package io.lumeo.policies;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.policies.AutoExtendDecision.AddDevices;
import io.lumeo.policies.AutoExtendDecision.Blocked;
import io.lumeo.policies.AutoExtendDecision.Delegated;
import io.lumeo.policies.AutoExtendDecision.Grow;
import io.lumeo.policies.AutoExtendDecision.NoAction;
import io.lumeo.policies.AutoExtendInputs.BackingSpace;
import io.lumeo.policies.AutoExtendInputs.SpareDevice;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.testing.SeededTest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class AutoExtendPolicyTest {
  private static final long MIB = 1L << 20;
  private static final long GIB = 1L << 30;
  private static final Instant NOW = Instant.parse("2026-03-20T12:00:00Z");
  private static final GrowthRule RULE =
      new GrowthRule(
          GrowthRule.Mode.MANAGED,
          80,
          new SizeOrPercent.Percent(20),
          null,
          Duration.ofMinutes(10),
          new SizeOrPercent.Percent(5),
          Duration.ofHours(1));

  @Test
  void belowItsThresholdNothingHappens() {
    assertThat(decide(pool(100, 61))).isEqualTo(new NoAction("vg0/pool0 is 61 % full, below 80 %"));
    assertThat(decide(pool(100, 61).timeToFull(Duration.ofDays(12))))
        .isEqualTo(
            new NoAction("vg0/pool0 is 61 % full, below 80 %, and full in 12 d at the earliest"));
    assertThat(decide(pool(0, 0))).isInstanceOf(NoAction.class);
  }

  @Test
  void atItsThresholdItGrowsByAStep() {
    assertThat(decide(pool(100, 80)))
        .isEqualTo(
            new Grow(100 * GIB, 120 * GIB, 20 * GIB, "vg0/pool0 is 80 % full, at or over 80 %"));
  }

  @Test
  void farAboveItsThresholdItTakesTheStepsThatBringItBelow() {
    assertThat(grow(decide(pool(100, 99).rule(step(new SizeOrPercent.Bytes(5 * GIB))))))
        .returns(125 * GIB, Grow::toBytes)
        .returns(
            "vg0/pool0 is 99 % full, at or over 80 %; 5 steps of 5 GiB bring it below the threshold",
            Grow::reason);
  }

  @Test
  void fastFillTakesSeveralSteps() {
    var calm = pool(100, 80).rule(step(new SizeOrPercent.Bytes(GIB))).filling(MIB);
    assertThat(grow(decide(calm)).toBytes()).isEqualTo(101 * GIB);
    var fast = pool(100, 80).rule(step(new SizeOrPercent.Bytes(5 * GIB))).filling(10 * GIB);
    assertThat(grow(decide(fast)))
        .returns(115 * GIB, Grow::toBytes)
        .returns(
            "vg0/pool0 is 80 % full, at or over 80 %; 3 steps of 5 GiB instead of 1,"
                + " because it fills at 10 GiB per hour",
            Grow::reason);
    // A burst gets three more steps, and not the whole group.
    var burst = pool(100, 80).rule(step(new SizeOrPercent.Bytes(5 * GIB))).filling(4096 * GIB);
    assertThat(grow(decide(burst)).toBytes()).isEqualTo(120 * GIB);
  }

  @Test
  void forecastTriggersEarlyExtension() {
    assertThat(grow(decide(pool(100, 50).timeToFull(Duration.ofMinutes(50)))).reason())
        .isEqualTo("vg0/pool0 is 50 % full and may be full in 50 min, within the lead time of 1 h");
    assertThat(grow(decide(pool(100, 50).filling(60 * GIB))).reason())
        .startsWith(
            "vg0/pool0 is 50 % full and may be full in 50 min, within the lead time of 1 h");
    assertThat(decide(pool(100, 50).timeToFull(Duration.ofHours(2)))).isInstanceOf(NoAction.class);
  }

  @Test
  void forecastDoesNotExtendWhatIsNearlyEmpty() {
    assertThat(decide(pool(100, 24).timeToFull(Duration.ofMinutes(3))))
        .isEqualTo(
            new NoAction(
                "vg0/pool0 is 24 % full, below 80 %, and full in 3 min at the earliest;"
                    + " a forecast extends it only from 25 % full"));
    assertThat(decide(pool(100, 25).timeToFull(Duration.ofMinutes(3)))).isInstanceOf(Grow.class);
  }

  /// dm-thin counts a tenth of its metadata, up to 16 MiB, as used. So each extension looks like a
  /// burst to the poll that follows it, which once grew a pool's metadata from 20 MiB to 16 GiB.
  @SeededTest(seeds = 20, nightly = 100)
  void extensionsDoNotCauseEachOther(Random random) {
    var content = random.nextLong(1, 16 * MIB);
    var metadata =
        pool(0, 0)
            .target(AutoExtendTargetKind.POOL_METADATA)
            .rule(step(new SizeOrPercent.Percent(10)))
            .filling(random.nextLong(GIB));
    metadata.size = 20 * MIB;
    metadata.used = content + 2 * MIB;

    while (decide(metadata) instanceof Grow grow) {
      var used = content + Math.min(grow.toBytes() / 10, 16 * MIB);
      metadata.grownAt(NOW).filling((used - metadata.used) * 3600 * random.nextInt(1, 20));
      metadata.size = grow.toBytes();
      metadata.used = used;
    }

    assertThat(metadata.size).isLessThanOrEqualTo(Math.max(20 * MIB, 6 * metadata.used));
  }

  @Test
  void itWaitsForItsCoolDownUnlessItWouldBeFullBefore() {
    var hot = pool(100, 85).grownAt(NOW.minus(Duration.ofMinutes(3)));
    assertThat(decide(hot))
        .isEqualTo(
            new NoAction(
                "vg0/pool0 is 85 % full, at or over 80 %, but it was extended 3 min ago;"
                    + " the cool-down ends in 7 min"));
    assertThat(decide(hot.filling(200 * GIB))).isInstanceOf(Grow.class);
    assertThat(decide(pool(100, 85).grownAt(NOW.minus(Duration.ofMinutes(10)))))
        .isInstanceOf(Grow.class);
    // Noted by a clock that was wrong.
    assertThat(decide(pool(100, 85).grownAt(NOW.plus(Duration.ofDays(900)))))
        .isInstanceOf(Grow.class);
  }

  @Test
  void itNeverGrowsPastItsMaximum() {
    var capped = rule(RULE.step(), 110 * GIB, RULE.reserve());
    assertThat(grow(decide(pool(100, 85).rule(capped))))
        .returns(110 * GIB, Grow::toBytes)
        .satisfies(
            grow -> assertThat(grow.reason()).endsWith("; capped at its maximum of 110 GiB"));
    assertThat(decide(pool(110, 105).rule(capped)))
        .isEqualTo(
            new Blocked(
                0,
                "vg0/pool0 is 95.5 % full, at or over 80 %, and is at its maximum of 110 GiB",
                List.of(
                    "raise its maximum",
                    "delete snapshots or volumes, or trim the file systems on it")));
    assertThat(decide(pool(120, 115).rule(capped))).isInstanceOf(Blocked.class);
  }

  @Test
  void itNeverGrowsIntoTheReserve() {
    // 1,000 GiB in the group, 5 % of it reserved.
    assertThat(grow(decide(pool(100, 85).free(70 * GIB))).toBytes()).isEqualTo(120 * GIB);
    assertThat(grow(decide(pool(100, 85).free(60 * GIB))))
        .returns(110 * GIB, Grow::toBytes)
        .returns(
            "vg0/pool0 is 85 % full, at or over 80 %; cannot reach 120 GiB because the volume group"
                + " has 10 GiB free beyond its reserve of 5 %, but needs 20 GiB",
            Grow::reason);
    assertThat(decide(pool(100, 85).free(50 * GIB)))
        .isEqualTo(
            new Blocked(
                20 * GIB,
                "vg0/pool0 is 85 % full, at or over 80 %; the volume group has 0 B free"
                    + " beyond its reserve of 5 %, but needs 20 GiB",
                List.of(
                    "add a device of at least 20 GiB to the volume group",
                    "list spare devices in the growth rule",
                    "delete unneeded volumes in the volume group")));
  }

  @Test
  void nextStepIncludesReserve() {
    assertThat(bytesForNextStep(pool(100, 10))).isEqualTo(70 * GIB);
    assertThat(bytesForNextStep(pool(100, 10).copies(2))).isEqualTo(90 * GIB);
    assertThat(bytesForNextStep(pool(100, 10).rule(rule(RULE.step(), 110 * GIB, RULE.reserve()))))
        .as("what is left to its maximum")
        .isEqualTo(60 * GIB);
    assertThat(bytesForNextStep(pool(110, 10).rule(rule(RULE.step(), 110 * GIB, RULE.reserve()))))
        .as("it grows no more")
        .isZero();
    assertThat(bytesForNextStep(delegated())).isZero();
    var metadata =
        pool(1, 1)
            .target(AutoExtendTargetKind.POOL_METADATA)
            .rule(step(new SizeOrPercent.Bytes(GIB)));
    assertThat(bytesForNextStep(metadata.spareMetadata(GIB))).isEqualTo(52 * GIB);
  }

  private static long bytesForNextStep(Case given) {
    return AutoExtendPolicy.bytesForNextStep(given.facts(), given.rule);
  }

  @Test
  void whenTheGroupIsUsedUpItsSpareDevicesAreAddedInOrder() {
    var spare = pool(100, 85).free(50 * GIB);
    assertThat(
            decide(
                spare.spares(
                    new SpareDevice("/dev/sdx", 15 * GIB),
                    new SpareDevice("/dev/sdy", 15 * GIB),
                    new SpareDevice("/dev/sdz", 15 * GIB))))
        .isEqualTo(
            new AddDevices(
                List.of("/dev/sdx", "/dev/sdy"),
                "vg0/pool0 is 85 % full, at or over 80 %; the volume group has 0 B free"
                    + " beyond its reserve of 5 %, but needs 20 GiB"));
    assertThat(decide(spare.spares(new SpareDevice("/dev/sdx", GIB))))
        .isInstanceOfSatisfying(
            AddDevices.class, add -> assertThat(add.devices()).containsExactly("/dev/sdx"));
    // A device smaller than the volume group's metadata is useless.
    assertThat(decide(spare.spares(new SpareDevice("/dev/sdx", MIB)))).isInstanceOf(Blocked.class);
  }

  @Test
  void metadataSpareGrowsToo() {
    var metadata =
        pool(1, 1)
            .target(AutoExtendTargetKind.POOL_METADATA)
            .rule(step(new SizeOrPercent.Bytes(GIB)));
    assertThat(grow(decide(metadata.spareMetadata(GIB))))
        .returns(2 * GIB, Grow::toBytes)
        .returns(2 * GIB, Grow::allocatedBytes);
    assertThat(grow(decide(metadata.spareMetadata(4 * GIB))).allocatedBytes()).isEqualTo(GIB);
    assertThat(grow(decide(metadata.spareMetadata(0))).allocatedBytes()).isEqualTo(3 * GIB);
    // Half of what is free goes to the spare.
    assertThat(grow(decide(metadata.spareMetadata(GIB).free(51 * GIB))).toBytes())
        .isEqualTo(GIB + GIB / 2);
    assertThat(decide(metadata.spareMetadata(0).free(50 * GIB + GIB / 2)))
        .isInstanceOf(Blocked.class);
  }

  @Test
  void aMirrorTakesTwiceTheSpace() {
    assertThat(grow(decide(pool(100, 85).copies(2))).allocatedBytes()).isEqualTo(40 * GIB);
    assertThat(grow(decide(pool(100, 85).copies(2).free(70 * GIB))).toBytes()).isEqualTo(110 * GIB);
  }

  @Test
  void aSnapshotStoreGrowsBeforeItOverflowsAndNotAfter() {
    var store =
        pool(10, 8)
            .target(AutoExtendTargetKind.SNAPSHOT_STORE)
            .name("vg0/web-nightly")
            .limit(11 * GIB);
    assertThat(grow(decide(store)).toBytes()).isEqualTo(11 * GIB);
    assertThat(decide(store.limit(10 * GIB)))
        .isEqualTo(
            new NoAction("vg0/web-nightly can hold all of its origin, so it cannot overflow"));
    assertThat(decide(store.health(new HealthStatus(HealthStatus.State.INVALID, "it overflowed"))))
        .isEqualTo(
            new NoAction("vg0/web-nightly has overflowed; extending it would not recover it"));
  }

  @Test
  void aVolumeWithClassicSnapshotsIsNotGrownInUse() {
    var volume =
        pool(100, 90)
            .target(AutoExtendTargetKind.FILE_SYSTEM)
            .obstacle("LVM does not extend web; delete s");
    assertThat(decide(volume))
        .isEqualTo(
            new Blocked(
                0,
                "vg0/pool0 is 90 % full, at or over 80 %, and cannot grow: LVM does not extend web;"
                    + " delete s",
                List.of()));
  }

  @Test
  void failedPoolIsNotExtended() {
    var broken =
        pool(100, 90)
            .health(new HealthStatus(HealthStatus.State.READ_ONLY, "its metadata is full"));
    assertThat(decide(broken))
        .isEqualTo(
            new Blocked(
                0,
                "vg0/pool0 cannot be modified: its metadata is full",
                List.of("repair it first; see the manual")));
    // Growing is what brings this one back.
    assertThat(
            decide(
                pool(100, 100).health(new HealthStatus(HealthStatus.State.OUT_OF_SPACE, "full"))))
        .isInstanceOf(Grow.class);
  }

  @Test
  void twoNeverExtendOnePool() {
    var watched = new Pool.AutoExtendRule(70, 20, true, null);
    assertThat(decide(pool(100, 90).extendsItself(watched)))
        .isEqualTo(
            new Blocked(
                0,
                "vg0/pool0 is already auto-extended by the storage system at 70 % and"
                    + " would be extended twice",
                List.of(
                    "set the growth mode to delegate",
                    "disable auto-extend in the storage system")));
    var asleep = new Pool.AutoExtendRule(70, 20, false, null);
    assertThat(decide(pool(100, 90).extendsItself(asleep))).isInstanceOf(Grow.class);
  }

  @Test
  void aDelegatedPoolIsLeftToItsSystem() {
    assertThat(decide(delegated().extendsItself(new Pool.AutoExtendRule(80, 20, true, null))))
        .isEqualTo(
            new Delegated(
                "vg0/pool0 is 90 % full; extension is delegated to the storage system",
                null, List.of(), List.of()));
  }

  @Test
  void delegatedStoreNeedsNoPoolSettings() {
    assertThat(decide(delegated().target(AutoExtendTargetKind.SNAPSHOT_STORE)))
        .isEqualTo(
            new Delegated(
                "vg0/pool0 is 90 % full; extension is delegated to the storage system",
                null, List.of(), List.of()));
  }

  @Test
  void appliesRuleToDelegatedPool() {
    var expected = new Pool.AutoExtendRule(80, 20, true, null);
    assertThat(delegation(delegated()).settingsToApply()).isEqualTo(expected);
    assertThat(delegation(delegated().extendsItself(expected)).settingsToApply()).isNull();
    for (var other :
        List.of(
            new Pool.AutoExtendRule(70, 20, true, null),
            new Pool.AutoExtendRule(80, 30, true, null),
            new Pool.AutoExtendRule(80, 20, false, null))) {
      assertThat(delegation(delegated().extendsItself(other)).settingsToApply())
          .isEqualTo(expected);
    }
    // A pool keeps its own maximum.
    var own = new Pool.AutoExtendRule(84, 16, true, 200 * GIB);
    assertThat(delegation(delegated().extendsItself(own)).settingsToApply())
        .isEqualTo(new Pool.AutoExtendRule(80, 20, true, 200 * GIB));
    assertThat(delegation(delegated().target(AutoExtendTargetKind.POOL_METADATA)).settingsToApply())
        .as("what is told of the data holds for the metadata")
        .isNull();
    var bytes =
        new GrowthRule(
            GrowthRule.Mode.DELEGATE,
            90,
            new SizeOrPercent.Bytes(GIB),
            300 * GIB,
            RULE.coolDown(),
            RULE.reserve(),
            RULE.leadTime());
    assertThat(delegation(delegated().rule(bytes)).settingsToApply())
        .isEqualTo(new Pool.AutoExtendRule(90, 20, true, 300 * GIB));
  }

  @Test
  void aDelegatedPoolWhoseSystemWillNotActIsWarnedOf() {
    assertThat(warnings(delegated()))
        .singleElement()
        .asString()
        .startsWith("auto-extend is disabled in the storage system");
    assertThat(warnings(delegated().extendsItself(new Pool.AutoExtendRule(70, 20, false, null))))
        .containsExactly(
            "auto-extend is set to 70 %, but the pool is not monitored; enable monitoring");
    assertThat(warnings(delegated().target(AutoExtendTargetKind.FILE_SYSTEM)))
        .containsExactly("file system growth cannot be delegated; set the growth mode to managed");
    var self = new Pool.AutoExtendRule(70, 20, true, null);
    assertThat(beyond(delegated().extendsItself(self).free(10 * GIB)))
        .containsExactly(
            "the next auto-extend step needs 20 GiB, but the volume group has 10 GiB free;"
                + " add a device");
    assertThat(beyond(delegated().extendsItself(self).free(60 * GIB)))
        .containsExactly("the next auto-extend step needs 20 GiB and would use the reserve of 5 %");
    var capped =
        new GrowthRule(
            GrowthRule.Mode.DELEGATE,
            80,
            RULE.step(),
            110 * GIB,
            RULE.coolDown(),
            RULE.reserve(),
            RULE.leadTime());
    assertThat(beyond(delegated().rule(capped).extendsItself(self)))
        .containsExactly(
            "the next auto-extend step grows it to 120 GiB, above its maximum of 110 GiB,"
                + " which the storage system does not enforce");
    assertThat(
            beyond(
                delegated()
                    .rule(capped)
                    .extendsItself(new Pool.AutoExtendRule(70, 20, true, 110 * GIB))))
        .isEmpty();
  }

  @Test
  void rejectsInvalidRule() {
    assertThatThrownBy(() -> step(new SizeOrPercent.Bytes(0)))
        .hasMessageContaining("a step above 0");
    assertThatThrownBy(() -> step(new SizeOrPercent.Percent(0)))
        .hasMessageContaining("a step above 0");
    assertThatThrownBy(() -> rule(RULE.step(), 0L, RULE.reserve())).hasMessageContaining("maximum");
    assertThatThrownBy(() -> new SizeOrPercent.Bytes(-1))
        .hasMessageContaining("must not be negative");
    assertThatThrownBy(() -> new SizeOrPercent.Percent(1001))
        .hasMessageContaining("between 0 and 1000");
  }

  @SeededTest(seeds = 100, nightly = 300)
  void whateverHappensItStaysWithinItsMaximumAndOutOfTheReserve(Random random) {
    var unit = MIB << random.nextInt(4);
    var size = unit * (1 + random.nextInt(5000));
    var groupSize = size * 2 + unit * random.nextInt(10_000);
    var target = List.of(AutoExtendTargetKind.values()).get(random.nextInt(4));
    var spare = random.nextBoolean() ? size : unit * random.nextInt(3000);
    var copies = 1 + random.nextInt(2);
    var rule =
        new GrowthRule(
            GrowthRule.Mode.MANAGED,
            1 + random.nextInt(99),
            random.nextBoolean()
                ? new SizeOrPercent.Percent(1 + random.nextInt(200))
                : new SizeOrPercent.Bytes(1 + random.nextLong(GIB * 4)),
            random.nextBoolean() ? null : 1 + random.nextLong(size * 3),
            Duration.ofMinutes(random.nextInt(60)),
            random.nextBoolean()
                ? new SizeOrPercent.Percent(random.nextInt(60))
                : new SizeOrPercent.Bytes(random.nextLong(groupSize)),
            Duration.ofMinutes(random.nextInt(600)));
    var facts =
        new AutoExtendInputs(
            target,
            "it",
            size,
            new SpaceUsage(size, random.nextLong(size + 1)),
            random.nextBoolean() ? null : 1 + random.nextLong(size * 3),
            new BackingSpace(groupSize, random.nextLong(groupSize), unit, copies, spare, List.of()),
            random.nextBoolean() ? null : NOW.minusSeconds(random.nextInt(-1000, 9000)),
            random.nextBoolean() ? null : random.nextLong(GIB * 1000),
            random.nextBoolean() ? null : Duration.ofSeconds(random.nextInt(100_000)),
            null,
            HealthStatus.ok(),
            null);
    var decision = AutoExtendPolicy.decide(facts, rule, NOW);
    assertThat(AutoExtendPolicy.decide(facts, rule, NOW)).isEqualTo(decision);
    assertThat(decision.reason()).isNotBlank();
    switch (decision) {
      case Grow(var from, var to, var taken, var reason) -> {
        assertThat(from).isEqualTo(size);
        assertThat(facts.usage().usedBytes())
            .as(reason)
            .isGreaterThanOrEqualTo(size * Math.min(25, rule.thresholdPercent()) / 100);
        assertThat(to).as(reason).isGreaterThan(size);
        assertThat((to - size) % unit).isZero();
        assertThat(taken).isGreaterThanOrEqualTo((to - size) * copies);
        assertThat(facts.backingSpace().freeBytes() - taken)
            .isGreaterThanOrEqualTo(rule.reserve().toBytes(groupSize));
        if (rule.maximumBytes() != null) {
          assertThat(to).isLessThanOrEqualTo(rule.maximumBytes());
        }
        if (facts.limitBytes() != null) {
          assertThat(to).isLessThanOrEqualTo(facts.limitBytes());
        }
      }
      case Blocked(var missing, var reason, var help) -> {
        assertThat(missing).as(reason).isNotNegative();
        assertThat(help).isNotEmpty();
      }
      case NoAction(var reason) -> {
        var holdsItsOrigin =
            target == AutoExtendTargetKind.SNAPSHOT_STORE
                && facts.limitBytes() != null
                && size >= facts.limitBytes();
        assertThat(reason).contains(holdsItsOrigin ? "cannot overflow" : "full");
      }
      case AddDevices(var devices, var reason) ->
          throw new AssertionError("there are no spare devices: " + devices + reason);
      case Delegated delegated -> throw new AssertionError("it is managed: " + delegated);
    }
  }

  /// Ten days of random writers: never full while space remains, and never above the maximum.
  @SeededTest(seeds = 10, nightly = 30)
  void polledPoolNeverFillsWhileSpaceRemains(Random random) {
    var size = 100 * GIB;
    var free = 800 * GIB;
    var used = 40 * GIB;
    var rate = 0L;
    var rule = rule(new SizeOrPercent.Percent(10), 500 * GIB, new SizeOrPercent.Percent(5));
    @Nullable Instant grown = null;
    var now = NOW;
    for (var minute = 0; minute < 14_400 && used < 480 * GIB; minute++) {
      if (minute % 60 == 0) {
        rate = random.nextInt(4) == 0 ? random.nextLong(20 * GIB) : random.nextLong(2 * GIB);
      }
      used += rate / 60;
      assertThat(used).as("at " + now).isLessThanOrEqualTo(size);
      var facts =
          new AutoExtendInputs(
              AutoExtendTargetKind.POOL_DATA,
              "pool",
              size,
              new SpaceUsage(size, used),
              null,
              new BackingSpace(1000 * GIB, free, 4 * MIB, 1, 0, List.of()),
              grown,
              rate,
              null,
              null,
              HealthStatus.ok(),
              null);
      if (AutoExtendPolicy.decide(facts, rule, now) instanceof Grow grow) {
        size = grow.toBytes();
        free -= grow.allocatedBytes();
        grown = now;
        assertThat(size).isLessThanOrEqualTo(500 * GIB);
        assertThat(free).isGreaterThanOrEqualTo(50 * GIB);
      }
      now = now.plusSeconds(60);
    }
    assertThat(size).isGreaterThan(100 * GIB);
  }

  private static GrowthRule step(SizeOrPercent step) {
    return rule(step, null, RULE.reserve());
  }

  private static GrowthRule rule(
      SizeOrPercent step, @Nullable Long maximum, SizeOrPercent reserve) {
    return new GrowthRule(
        GrowthRule.Mode.MANAGED, 80, step, maximum, RULE.coolDown(), reserve, RULE.leadTime());
  }

  private static Case delegated() {
    return pool(100, 90)
        .rule(
            new GrowthRule(
                GrowthRule.Mode.DELEGATE,
                80,
                RULE.step(),
                null,
                RULE.coolDown(),
                RULE.reserve(),
                RULE.leadTime()));
  }

  private static AutoExtendDecision decide(Case given) {
    return AutoExtendPolicy.decide(given.facts(), given.rule, NOW);
  }

  private static Grow grow(AutoExtendDecision decision) {
    assertThat(decision).isInstanceOf(Grow.class);
    return (Grow) decision;
  }

  private static Delegated delegation(Case given) {
    var decision = decide(given);
    assertThat(decision).isInstanceOf(Delegated.class);
    return (Delegated) decision;
  }

  private static List<String> warnings(Case given) {
    return delegation(given).warnings();
  }

  private static List<String> beyond(Case given) {
    return delegation(given).exceededLimits();
  }

  /// A pool of so many GiB in a group of 1,000 GiB with 500 free.
  private static Case pool(long sizeGib, long usedGib) {
    var given = new Case();
    given.size = sizeGib * GIB;
    given.used = usedGib * GIB;
    return given;
  }

  /// A test case builder.
  private static final class Case {
    private AutoExtendTargetKind target = AutoExtendTargetKind.POOL_DATA;
    private GrowthRule rule = RULE;
    private String name = "vg0/pool0";
    private long size;
    private long used;
    private @Nullable Long limit;
    private long free = 500 * GIB;
    private int copies = 1;
    private long spareMetadata;
    private List<SpareDevice> spares = new ArrayList<>();
    private @Nullable Instant grownAt;
    private @Nullable Long rate;
    private @Nullable Duration timeToFull;
    private Pool.@Nullable AutoExtendRule self;
    private HealthStatus health = HealthStatus.ok();
    private @Nullable String obstacle;

    AutoExtendInputs facts() {
      return new AutoExtendInputs(
          target,
          name,
          size,
          new SpaceUsage(size, used),
          limit,
          new BackingSpace(1000 * GIB, free, 4 * MIB, copies, spareMetadata, spares),
          grownAt,
          rate,
          timeToFull,
          self,
          health,
          obstacle);
    }

    Case target(AutoExtendTargetKind value) {
      target = value;
      return this;
    }

    Case rule(GrowthRule value) {
      rule = value;
      return this;
    }

    Case name(String value) {
      name = value;
      return this;
    }

    Case limit(long value) {
      limit = value;
      return this;
    }

    Case free(long value) {
      free = value;
      return this;
    }

    Case copies(int value) {
      copies = value;
      return this;
    }

    Case spareMetadata(long value) {
      spareMetadata = value;
      return this;
    }

    Case grownAt(Instant value) {
      grownAt = value;
      return this;
    }

    Case filling(long value) {
      rate = value;
      return this;
    }

    Case timeToFull(Duration value) {
      timeToFull = value;
      return this;
    }

    Case extendsItself(Pool.AutoExtendRule value) {
      self = value;
      return this;
    }

    Case health(HealthStatus value) {
      health = value;
      return this;
    }

    Case obstacle(String value) {
      obstacle = value;
      return this;
    }

    Case spares(SpareDevice... devices) {
      spares = List.of(devices);
      return this;
    }
  }
}
