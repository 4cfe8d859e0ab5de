package io.lumeo.pools;

import io.lumeo.storage.ChangeLocks;
import io.lumeo.storage.Draft;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.PlanId;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.NotFound;
import io.lumeo.storage.StorageFailure.Unsupported;
import java.util.ArrayList;
import java.util.List;

/// The throw-away clones that inspections look into: how they are made, where they are served, and
/// which of them were left behind.
///
/// Whoever inspects holds a lock with the inspection's name, so a clone without one is one that
/// nobody looks into any more.
record PoolInspections(PoolPlanner planner, ChangeLocks locks) {
  private static final String WHAT = "a snapshot";

  @FunctionalInterface
  interface Look<T> {
    T look() throws StorageFailure;
  }

  /// Does an inspection of that name, while others see that somebody does.
  <T> T during(PlanId inspection, Look<T> look) throws StorageFailure {
    try (var _ = locks.take(inspection.text(), WHAT)) {
      try {
        return look.look();
      } finally {
        locks.forget(inspection.text());
      }
    }
  }

  Draft<PoolStep> makingOf(PoolState state, String snapshot, PlanId inspection)
      throws StorageFailure {
    return planner.cloneToLookInto(state, snapshot, name(inspection), inspection);
  }

  /// Where the clone of an inspection is served.
  String address(PoolState state, PlanId inspection) throws Unsupported {
    for (var export : state.exports()) {
      var address = export.address();
      if (address != null && export.name().equals(name(inspection))) {
        return address;
      }
    }
    throw new Unsupported(
        "nobody serves the pool, and only what is served can be looked into; run 'lumeo up' with its folder, then try again");
  }

  Draft<PoolStep> removalOf(PoolState state, PlanId inspection, PlanId id) throws StorageFailure {
    var clone =
        state
            .made(name(inspection), inspection.text())
            .orElseThrow(() ->
                new NotFound("the clone of inspection %s is gone already".formatted(inspection)));
    return planner.removalOf(state, clone, id);
  }

  private static String name(PlanId inspection) {
    return "lumeo-verify-" + inspection.brief();
  }

  /// The clones of inspections that did not come to their end, each as the plan that removes it.
  /// That plan has the name of the one that made the clone, so it is the same whenever one looks.
  List<Draft<PoolStep>> leftIn(PoolState state) throws StorageFailure {
    var drafts = new ArrayList<Draft<PoolStep>>();
    for (var volume : state.volumes()) {
      var run = OwnTags.runIn(volume.tags()).filter(PlanId::isOne);
      if (volume.tags().contains(OwnTags.VERIFY) && run.isPresent() && isAbandoned(run.get())) {
        drafts.add(planner.removalOf(state, volume, new PlanId(run.get())));
      }
    }
    return drafts;
  }

  private boolean isAbandoned(String inspection) throws StorageFailure {
    try (var held = locks.takeIfFree(inspection, WHAT).orElse(null)) {
      if (held != null) {
        locks.forget(inspection);
      }
      return held != null;
    }
  }
}
