package io.lumeo.agent.forecast;

import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.VolumeSelection;
import io.lumeo.alerts.MetricUnit;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.forecasts.WhatIfForecast;
import io.lumeo.policies.RetentionCalendarPeriod;
import io.lumeo.policies.RetentionPlanner;
import io.lumeo.policies.RetentionPolicy;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Evaluates what-if scenarios. Pure.
public record WhatIfScenarioEvaluator(
    Configuration configuration, Inventory inventory, HostForecast forecast, Instant now) {

  public Optional<WhatIfForecast> whatIf(Pool pool, WhatIfScenario scenario) {
    return switch (scenario) {
      case WhatIfScenario.NewVolume(var size) ->
          forecast.whatIf(
              "a new volume of %s, once it is full".formatted(bytes((double) size)),
              pool,
              (double) -size);
      case WhatIfScenario.DeleteOldest(var count) -> {
        var deleted = spare().oldest(pool, count);
        yield without(
            "deleting the oldest %s".formatted(HumanFormat.count(deleted.size(), "snapshot")),
            pool,
            deleted);
      }
      case WhatIfScenario.Keep keep -> {
        var deleted = deletedBy(keep);
        yield without(
            "%skeeping %d %s snapshots"
                .formatted(owner(keep), keep.count(), keep.bucket().configKey()),
            pool,
            deleted);
      }
    };
  }

  private static String owner(WhatIfScenario.Keep keep) {
    return keep.policy().isEmpty() ? "" : keep.policy() + " ";
  }

  private ReclaimableSpaceEstimator spare() {
    return new ReclaimableSpaceEstimator(inventory, forecast.spaces());
  }

  private Optional<WhatIfForecast> without(String change, Pool pool, Set<String> deleted) {
    return forecast.whatIf(change, pool, (double) spare().freedBytes(pool, deleted));
  }

  /// The uuids of the snapshots that other rules would delete and those in force do not.
  private Set<String> deletedBy(WhatIfScenario.Keep keep) {
    var deleted = new HashSet<String>();
    for (var policy : configuration.policies()) {
      if (keep.policy().isEmpty() || keep.policy().equals(policy.id())) {
        deleted.addAll(deletedBy(policy, keep));
      }
    }
    return deleted;
  }

  private Set<String> deletedBy(PolicySettings policy, WhatIfScenario.Keep keep) {
    var rules = ResolvedPolicy.of(policy).retention();
    var deleted = new HashSet<>(deletedBy(with(rules, keep.bucket(), keep.count())));
    deleted.removeAll(deletedBy(rules));
    return deleted;
  }

  private Set<String> deletedBy(RetentionPolicy rules) {
    return RetentionPlanner.plan(
            VolumeSelection.snapshots(inventory, Set.of()), rules, now, Duration.ZERO)
        .verdicts()
        .stream()
        .filter(verdict -> !verdict.keep())
        .map(verdict -> verdict.snapshot().uuid())
        .collect(Collectors.toSet());
  }

  private static RetentionPolicy with(
      RetentionPolicy rules, RetentionCalendarPeriod bucket, int count) {
    var buckets = new HashMap<>(rules.buckets());
    buckets.remove(bucket);
    if (count > 0) {
      buckets.put(bucket, count);
    }
    return new RetentionPolicy(
        rules.id(),
        rules.zone(),
        buckets,
        rules.pick(),
        // A retention must keep something; the newest stay in any case.
        buckets.isEmpty() ? Math.max(1, rules.last()) : rules.last(),
        rules.within(),
        rules.minimum(),
        rules.clockLimit(),
        Integer.MAX_VALUE);
  }

  /// Describes the effect of a scenario: `deleting 14 snapshots frees about 38 GiB, +21 days`.
  public static String text(WhatIfForecast whatIf) {
    var gained = whatIf.gained();
    return "%s frees about %s%s"
        .formatted(
            whatIf.change(),
            bytes(whatIf.bytes()),
            gained == null ? "" : ", %+d days".formatted(gained.toDays()));
  }

  private static String bytes(double bytes) {
    return MetricUnit.BYTES.format(bytes);
  }
}
