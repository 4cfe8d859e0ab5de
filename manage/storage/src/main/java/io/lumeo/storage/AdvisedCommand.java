package io.lumeo.storage;

import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The command line that makes a change: the driver's own if it has one, else the shared one. Sizes
/// are absolute, so that a command which two people run extends once.
///
/// @param system the SYSTEM of the addresses in it; empty for the default system
record AdvisedCommand(Inventory inventory, String system) {

  /// @throws IllegalArgumentException if it is a kind of change that nothing recommends
  String of(Change change) {
    return switch (change) {
      case Change.ExtendPoolData(var pool, var bytes) ->
          line(change, pool, Units.text(bytes), "lumeo pool extend {name} --data {value}");
      case Change.ExtendPoolMetadata(var pool, var bytes) ->
          line(change, pool, Units.text(bytes), "lumeo pool extend {name} --metadata {value}");
      case Change.ExtendVolume(var volume, var bytes, var with)
          when with == Change.WithFileSystem.GROW ->
          line(change, volume, Units.text(bytes), "lumeo volume resize {name} {value}");
      case Change.GrowFileSystem(var volume) ->
          line(change, volume, "", "lumeo volume resize {name}");
      case Change.SetDiscards(var pool, var mode) ->
          line(change, pool, Words.quoted(mode), "lumeo pool set {name} --discard {value}");
      case Change.SetSelfExtension(var pool, var rule) when rule != null ->
          line(
              change,
              pool,
              "--auto-extend-at %d --auto-extend-by %d"
                  .formatted(rule.thresholdPercent(), rule.stepPercent()),
              "lumeo pool set {name} {value}");
      case Change.Trash trash ->
          line(
              change,
              trash.volume(),
              Units.text(trash.timeToLive()),
              "lumeo {noun} delete {name} --keep-for {value}");
      case Change.Trim(var volume) -> line(change, volume, "", "lumeo volume trim {name}");
      case Change.Delete(var volume, _)
          when inventory.volume(volume).filter(NameResolver::isTrashed).isPresent() ->
          line(change, volume, "", "lumeo trash purge {name}");
      case Change.Delete(var volume, _) ->
          line(change, volume, "", "lumeo {noun} delete {name} --now");
      case Change.Purge purge -> line(change, purge.volume(), "", "lumeo trash purge {name}");
      case Change.ExtendSnapshotStore(var snapshot, var bytes) ->
          line(change, snapshot, Units.text(bytes), null);
      case Change.AddDevices(var pool, var devices) ->
          line(
              change,
              pool,
              devices.stream().map(Words::quoted).collect(Collectors.joining(" ")),
              null);
      case Change.RepairPoolMetadata(var pool) -> line(change, pool, "", null);
      case Change.Activate(var volume, var active) when active -> line(change, volume, "", null);
      case Change.Maintain(var target, var task) -> line(change, target, task.word(), null);
      default -> throw notAdvised(change);
    };
  }

  /// @param uuid of the pool or volume that is changed
  /// @param shared the command that works on every system, or null if only drivers have one
  private String line(Change change, String uuid, String value, @Nullable String shared) {
    var volume = inventory.volume(uuid);
    var pool = inventory.pool(volume.map(Volume::pool).orElse(uuid)).orElseThrow();
    var template = pool.traits().remedies().commands().getOrDefault(change.kind(), shared);
    if (template == null) {
      throw notAdvised(change);
    }
    var name = volume.map(this::nameOf).orElseGet(() -> inventory.nameOf(pool));
    return template
        .replace("{noun}", volume.filter(Volume::isSnapshot).isPresent() ? "snapshot" : "volume")
        .replace("{name}", new Address(system, name).quoted())
        .replace("{value}", value);
  }

  /// What is in the trash goes by its former name, unless something else there answers to it too.
  private String nameOf(Volume volume) {
    var name = inventory.nameOf(volume);
    var former = OwnTags.trashedNameIn(volume.tags());
    if (former.isEmpty()) {
      return name;
    }
    long namesakes =
        inventory.volumes().stream()
            .filter(NameResolver::isTrashed)
            .filter(other ->
                other.name().equals(former.get())
                    || OwnTags.trashedNameIn(other.tags()).equals(former))
            .count();
    return namesakes == 1 ? name.substring(0, name.lastIndexOf('/') + 1) + former.get() : name;
  }

  private static IllegalArgumentException notAdvised(Change change) {
    return new IllegalArgumentException("no advice is to " + change.kind());
  }
}
