package io.lumeo.lvm.report;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// The parsed `lvm fullreport` of one host, by volume group.
///
/// @param groups the volume groups
/// @param freeDevices physical volumes that belong to no group
/// @param messages LVM's warnings and errors, one line each
public record LvmReport(
    List<VolumeGroup> groups, List<PhysicalVolumeRow> freeDevices, List<String> messages) {
  public LvmReport {
    groups = List.copyOf(groups);
    freeDevices = List.copyOf(freeDevices);
    messages = List.copyOf(messages);
  }

  /// A volume group with its devices and all its volumes, hidden ones too.
  public record VolumeGroup(
      VolumeGroupRow group, List<PhysicalVolumeRow> devices, List<LogicalVolumeRow> volumes) {
    public VolumeGroup {
      devices = List.copyOf(devices);
      volumes = List.copyOf(volumes);
    }

    /// The volume of that name, hidden or not.
    public Optional<LogicalVolumeRow> volume(String name) {
      return volumes.stream().filter(volume -> volume.name().equals(name)).findFirst();
    }

    public Optional<PhysicalVolumeRow> device(String path) {
      return devices.stream().filter(device -> device.path().equals(path)).findFirst();
    }

    /// The size of the spare that LVM repairs a pool's metadata into; 0 if there is none.
    public long spareBytes() {
      return volumes.stream()
          .filter(volume -> volume.role().contains("spare"))
          .mapToLong(LogicalVolumeRow::sizeBytes)
          .max()
          .orElse(0);
    }

    /// Returns the volume that stores this one's data: its hidden cache origin, or itself.
    public LogicalVolumeRow uncached(LogicalVolumeRow volume) {
      return volume.cacheOrigin().flatMap(this::volume).orElse(volume);
    }

    /// Whether dm-cache keeps the data and the metadata of a volume's cache in one volume
    /// (`--cachevol`), and not in a cache pool.
    public boolean hasCacheVolume(LogicalVolumeRow volume) {
      return volume
          .cache()
          .flatMap(this::volume)
          .filter(cache -> cache.layout().containsAll(List.of("cache", "cachevol")))
          .isPresent();
    }
  }

  public Optional<VolumeGroup> group(String uuid) {
    return groups.stream().filter(group -> group.group().uuid().equals(uuid)).findFirst();
  }

  public Optional<LogicalVolumeRow> volume(String uuid) {
    return volumes().filter(volume -> volume.uuid().equals(uuid)).findFirst();
  }

  /// The volume of that name in the group of that uuid.
  public Optional<LogicalVolumeRow> volume(String groupUuid, String name) {
    return group(groupUuid).flatMap(group -> group.volume(name));
  }

  /// The volumes of all groups, hidden ones too.
  public Stream<LogicalVolumeRow> volumes() {
    return groups.stream().flatMap(group -> group.volumes().stream());
  }

  public Stream<LogicalVolumeRow> thinPools() {
    return volumes().filter(LogicalVolumeRow::isThinPool);
  }

  /// The physical volumes of all groups.
  public Stream<PhysicalVolumeRow> devices() {
    return groups.stream().flatMap(group -> group.devices().stream());
  }

  /// The uuids that differ from LVM's, by LVM's UUID: see
  /// [io.lumeo.lvm.inventory.VolumeUuidResolver].
  public Map<String, String> reassignedUuids() {
    var uuids = new HashMap<String, String>();
    volumes()
        .filter(volume -> !volume.uuid().equals(volume.lvmUuid()))
        .forEach(volume -> uuids.put(volume.lvmUuid(), volume.uuid()));
    return uuids;
  }
}
