package io.lumeo.agent.watch;

import io.lumeo.alerts.Rule;
import io.lumeo.forecasts.Crossing;
import io.lumeo.forecasts.Full;
import io.lumeo.forecasts.FullDate;
import io.lumeo.forecasts.Outlook;
import io.lumeo.storage.Advice;
import io.lumeo.storage.Advisor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Usage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The usage and forecast of one pool or volume. A value.
///
/// @param uuid of the pool or volume
/// @param usedBytes at the last poll
/// @param limitBytes at which it is full
/// @param outlook of what is used
/// @param levels what it passes on the way, from mild to grave; being full is the last
/// @param averted whether something extends it in time
/// @param first whether it is what its host runs out of first
public record UsageForecast(
    String uuid,
    Full what,
    double usedBytes,
    double limitBytes,
    Outlook outlook,
    List<Level> levels,
    boolean averted,
    boolean first) {

  public UsageForecast {
    levels = List.copyOf(levels);
  }

  /// A usage threshold.
  ///
  /// @param name as people call it: `warning`, `critical`, `full`
  /// @param share of the limit, 0 to 1
  public record Level(String name, double share, Crossing when) {}

  /// The usage forecasts of a host, first to be full first.
  ///
  /// @param rules the alert rules
  public static List<UsageForecast> of(
      Inventory inventory, HostForecast outlook, List<Rule> rules) {
    var first = FullDate.first(outlook.dates());
    var fillings = new ArrayList<UsageForecast>();
    for (var date : outlook.dates()) {
      var used = outlook.outlook(date.uuid(), date.what().used());
      var usage = usage(inventory, date);
      if (used.isPresent() && usage.isPresent()) {
        fillings.add(
            new UsageForecast(
                date.uuid(),
                date.what(),
                (double) usage.get().usedBytes(),
                date.limitBytes(),
                used.get(),
                levels(date, used.get(), rules),
                date.averted(),
                first.filter(date::equals).isPresent()));
      }
    }
    return fillings;
  }

  /// What makes room, as commands that the planner has accepted or as sentences.
  ///
  /// @param advisor for the inventory that this was foreseen from
  public List<Advice> remedies(Advisor advisor) {
    var inventory = advisor.inventory();
    var pool = inventory.pool(uuid);
    var volume = inventory.volume(uuid);
    var advice =
        switch (what) {
          case DATA -> pool.map(it -> it.isThin() ? advisor.makeRoom(it) : advisor.addDevice(it));
          case DATA_WITH_GROUP ->
              pool.map(it -> it.parent() == null ? it : inventory.pool(it.parent()).orElse(it))
                  .map(advisor::addDevice);
          case METADATA -> pool.map(advisor::extendMetadata);
          case FILE_SYSTEM -> volume.map(advisor::extendVolume);
          case SNAPSHOT_STORE -> volume.map(advisor::extendStore);
        };
    return advice.orElse(List.of());
  }

  private static Optional<Usage> usage(Inventory inventory, FullDate date) {
    var pool = inventory.pool(date.uuid());
    var volume = inventory.volume(date.uuid());
    return switch (date.what()) {
      case DATA, DATA_WITH_GROUP -> pool.map(Pool::data);
      case METADATA -> pool.map(Pool::metadata);
      case SNAPSHOT_STORE -> volume.map(any -> any.data());
      case FILE_SYSTEM -> volume.map(any -> any.fileSystem()).map(any -> any.usage());
    };
  }

  private static List<Level> levels(FullDate date, Outlook used, List<Rule> rules) {
    var levels = new ArrayList<Level>();
    rules.stream()
        .filter(rule -> rule.name().equals(rule(date.what())))
        .flatMap(rule -> rule.steps().stream().map(step -> level(rule, step, date, used)))
        .forEach(levels::add);
    levels.add(new Level("full", 1, date.when()));
    return levels;
  }

  /// The rule that warns on the way; of what a group can still give none does.
  private static String rule(Full what) {
    return switch (what) {
      case DATA -> "PoolDataFull";
      case DATA_WITH_GROUP -> "";
      case METADATA -> "PoolMetadataFull";
      case FILE_SYSTEM -> "FileSystemFull";
      case SNAPSHOT_STORE -> "SnapshotFull";
    };
  }

  private static Level level(Rule rule, Rule.Step step, FullDate date, Outlook used) {
    var share =
        switch (rule.direction()) {
          case ABOVE -> step.threshold();
          // What is left, not what is used.
          case BELOW -> 1 - step.threshold();
        };
    return new Level(step.severity().word(), share, used.reaches(share * date.limitBytes()));
  }

  /// The forecast's method, data and error, in words.
  public String basis() {
    return GrowthReport.basis(outlook);
  }
}
