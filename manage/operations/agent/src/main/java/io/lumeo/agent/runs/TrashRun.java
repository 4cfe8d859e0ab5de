package io.lumeo.agent.runs;

import io.lumeo.agent.ActionResult;
import io.lumeo.agent.ChangeService;
import io.lumeo.agent.Failures;
import io.lumeo.agent.HostSetup;
import io.lumeo.configuration.TrashSettings;
import io.lumeo.storage.Change;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Usage;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Empties the trash of what has had its time, on one host, and of what a pool that is nearly full
/// cannot wait for. For one thread.
///
/// It is asked every few minutes, so what cannot be removed is recorded when that is first met,
/// when the reason is another one, and once a day from then on.
public final class TrashRun {
  private static final Duration RECORD_EVERY = Duration.ofDays(1);

  /// From here on a pool has no room for what policies have thrown away.
  private static final double CROWDED = 0.95;

  private final Removal removal;
  private final Supplier<TrashSettings> given;
  private final BooleanSupplier stopping;

  /// What could not be removed, by its uuid.
  private final Map<String, Stuck> stuck = new HashMap<>();

  /// What came of it, and when that was recorded.
  private record Stuck(ActionResult upshot, Instant recordedAt) {
    boolean isRecent(Instant now) {
      return !now.isBefore(recordedAt) && now.isBefore(recordedAt.plus(RECORD_EVERY));
    }
  }

  /// @param given how long policies let things be taken back
  /// @param stopping whether the agent is about to end: then the rest is left for the next
  TrashRun(ChangeService changes, Supplier<TrashSettings> given, BooleanSupplier stopping) {
    this.removal = new Removal(changes);
    this.given = given;
    this.stopping = stopping;
  }

  /// What is in the trash, past its time and held by nobody.
  public static List<Volume> expired(Inventory inventory, Instant now) {
    return inventory.volumes().stream()
        .filter(volume ->
            TrashTags.isTrashed(volume.tags())
                && !TrashTags.isHeld(volume.tags())
                && TrashTags.until(volume.tags()).filter(until -> !until.isAfter(now)).isPresent())
        .toList();
  }

  /// What policies have put in the trash of pools that are nearly full, and nobody holds: what may
  /// leave first comes first. What people put there has its time.
  List<Volume> inTheWay(Inventory inventory, Instant now) {
    return inventory.volumes().stream()
        .filter(volume ->
            TrashTags.isOfPolicy(volume, given.get(), now)
                && !TrashTags.isHeld(volume.tags())
                && isCrowded(inventory, volume))
        .sorted(Comparator.comparing(volume -> TrashTags.until(volume.tags()).orElseThrow()))
        .toList();
  }

  private static boolean isCrowded(Inventory inventory, Volume volume) {
    return inventory
        .pool(volume.pool())
        .filter(Pool::isThin) // these may well be given out
        .filter(pool -> isCrowded(pool.data()) || isCrowded(pool.metadata()))
        .isPresent();
  }

  private static boolean isCrowded(@Nullable Usage usage) {
    return usage != null && usage.ratio() >= CROWDED;
  }

  /// Removes what has had its time for good, and then, one after the other, what is in the way of a
  /// pool for as long as that is nearly full.
  ///
  /// @throws StorageFailure if the host cannot be looked at
  /// @throws IOException if it cannot be recorded
  public RunReport run(HostSetup host, Inventory inventory, Instant now)
      throws StorageFailure, IOException {
    var report = new RunReport.Builder();
    var expired = expired(inventory, now);
    var inTheWay = inTheWay(inventory, now);
    stuck
        .keySet()
        .retainAll(Holdings.uuids(Stream.of(expired, inTheWay).flatMap(List::stream).toList()));
    for (var volume : expired) {
      if (!stopping.getAsBoolean()) {
        report.add(Holdings.name(inventory, volume), remove(host, volume, now));
      }
    }
    var seen = expired.isEmpty() || inTheWay.isEmpty() ? inventory : host.system().outline();
    for (var volume : inTheWay) {
      if (!stopping.getAsBoolean() && !expired.contains(volume) && isCrowded(seen, volume)) {
        report.add(Holdings.name(inventory, volume), removeEarly(host, volume, now));
        seen = host.system().outline();
      }
    }
    return report.build();
  }

  private ActionResult remove(HostSetup host, Volume volume, Instant now) throws IOException {
    var known = stuck.get(volume.uuid());
    if (known != null && known.isRecent(now) && known.upshot().equals(obstacle(host, volume))) {
      return known.upshot();
    }
    return noted(
        volume,
        now,
        removal.purge(
            host, "agent", volume.uuid(), volume.name() + " has had its time in the trash"));
  }

  private ActionResult removeEarly(HostSetup host, Volume volume, Instant now) throws IOException {
    var known = stuck.get(volume.uuid());
    return known != null && known.isRecent(now)
        ? known.upshot()
        : noted(
            volume,
            now,
            removal.removeNow(
                host,
                "agent",
                volume.uuid(),
                "its pool is nearly full and cannot wait until %s has had its time in the trash"
                    .formatted(volume.name())));
  }

  private ActionResult noted(Volume volume, Instant now, ActionResult upshot) {
    if (upshot.isGood()) {
      stuck.remove(volume.uuid());
    } else {
      stuck.put(volume.uuid(), new Stuck(upshot, now));
    }
    return upshot;
  }

  /// What still stands in the way, or null when nothing does. It is only asked, and not recorded.
  private static @Nullable ActionResult obstacle(HostSetup host, Volume volume) {
    try {
      host.system().plan(new Change.Purge(volume.uuid()));
      return null;
    } catch (StorageFailure failure) {
      return Failures.beforeTheChange(failure);
    }
  }
}
