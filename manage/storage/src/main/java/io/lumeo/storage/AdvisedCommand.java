package io.lumeo.storage;

import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The command of Lumeo's that makes a change. Sizes are absolute, so that a command which two
/// people run extends once.
record AdvisedCommand(Inventory inventory) {

  /// @throws IllegalArgumentException if it is a kind of change that nothing recommends
  String of(Change change) {
    return switch (change) {
      case Change.ExtendPoolData(var pool, var bytes) ->
          extendPool(pool, "--data", "--data-size", bytes);
      case Change.ExtendPoolMetadata(var pool, var bytes) ->
          extendPool(pool, "--metadata", "--meta-size", bytes);
      case Change.ExtendVolume(var volume, var bytes, var with)
          when with == Change.WithFileSystem.GROW ->
          lvm("volume extend", volume, size(bytes));
      case Change.GrowFileSystem(var volume) -> lvm("volume extend", volume);
      case Change.ExtendSnapshotStore(var snapshot, var bytes) ->
          lvm("snapshot extend", snapshot, size(bytes));
      case Change.AddDevices(var group, var devices) ->
          lvm("group extend", group, devices.toArray(String[]::new));
      case Change.RepairPoolMetadata(var pool) -> lvm("pool repair", pool);
      case Change.SetDiscards(var pool, var mode) -> lvm("pool discard", pool, mode);
      case Change.SetSelfExtension(var pool, var rule) when rule != null ->
          lvm("pool autoextend", pool)
              + " --threshold %d --step %d".formatted(rule.thresholdPercent(), rule.stepPercent());
      case Change.Activate(var volume, var active) when active -> lvm("volume activate", volume);
      case Change.Trash(var volume, var time) ->
          lvm("volume remove", volume, "--keep-for", span(time));
      case Change.Purge(var volume) -> lvm("trash purge", volume);
      case Change.Maintain(var target, var task) -> lvm("maintain " + task.word(), target);
      default -> throw new IllegalArgumentException("no advice is to " + change.kind());
    };
  }

  private String extendPool(String pool, String lvmOption, String ownOption, long bytes) {
    return inventory.pool(pool).orElseThrow().kind() == Pool.Kind.LUMEO_POOL
        ? "lumeo pool extend %s %s".formatted(ownOption, size(bytes))
        : lvm("pool extend", pool, lvmOption, size(bytes));
  }

  private String lvm(String verb, String uuid, String... arguments) {
    var name =
        inventory
            .pool(uuid)
            .map(inventory::nameOf)
            .orElseGet(() -> inventory.nameOf(inventory.volume(uuid).orElseThrow()));
    return Stream.concat(Stream.of(name), Stream.of(arguments))
        .map(Words::quoted)
        .collect(Collectors.joining(" ", "lumeo lvm " + verb + " ", ""));
  }

  /// In the largest unit that gives a whole number.
  private static String size(long bytes) {
    int unit = Math.min(4, Long.numberOfTrailingZeros(bytes) / 10);
    return (bytes >> (10 * unit)) + List.of("", "K", "M", "G", "T").get(unit);
  }

  private static String span(Duration time) {
    boolean wholeDays = time.isPositive() && time.equals(Duration.ofDays(time.toDays()));
    return wholeDays ? time.toDays() + "d" : time.toSeconds() + "s";
  }
}
