package io.lumeo.lvm.inventory;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.filesystem.MountEntry;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.health.FileSystemSizeReader;
import io.lumeo.lvm.health.FileSystemSizeReader.SizeQuery;
import io.lumeo.lvm.inventory.LvmHostState.VolumeContent;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmReport;
import io.lumeo.storage.FileSystemInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Probes the contents of a host's volumes: mounts by `findmnt`, signatures by `blkid`, sizes by
/// each file system's tools. Unlocked encrypted volumes are probed through their dm-crypt mapping.
public record VolumeContentReader(HostCommandRunner host) {
  private static final Duration DEADLINE = Duration.ofSeconds(20);

  /// Depth of a probe.
  ///
  /// @param identity whether to run `blkid` on mounted devices too, for their uuid
  /// @param thorough whether to read file system sizes and probe all signatures, as planning
  ///   requires
  private record ProbeDepth(boolean identity, boolean thorough) {}

  /// Reads the type and mounts of each volume's content, and optionally its size and all
  /// signatures.
  Map<String, VolumeContent> readAll(LvmReport report, boolean detailed, List<String> warnings)
      throws StorageException {
    return read(report, _ -> true, new ProbeDepth(true, detailed), warnings);
  }

  /// Content and file system size of these volumes, for extending them.
  Map<String, VolumeContent> of(LvmReport report, Set<String> volumes) throws StorageException {
    return read(
        report,
        volume -> volumes.contains(volume.uuid()),
        new ProbeDepth(false, true),
        new ArrayList<>());
  }

  private Map<String, VolumeContent> read(
      LvmReport report,
      Predicate<LogicalVolumeRow> wanted,
      ProbeDepth detail,
      List<String> warnings)
      throws StorageException {
    var volumes =
        report.volumes().filter(volume -> canBeProbed(volume) && wanted.test(volume)).toList();
    if (volumes.isEmpty()) {
      return Map.of();
    }
    var table = MountTableReader.read(host);
    var mounts = new LinkedHashMap<String, List<MountEntry>>();
    for (var volume : volumes) {
      var device = device(volume);
      mounts.put(
          device, table.of(volume.deviceNumber(), List.of(device, volume.deviceMapperPath())));
    }
    var byDevice = probeDevices(mounts, detail, warnings);
    var unlocked = unlocked(volumes, byDevice, detail, warnings);
    var shown = new LinkedHashMap<String, List<MountEntry>>();
    for (var device : unlocked.values()) {
      shown.put(device.path(), table.of("none", List.of(device.path())));
    }
    byDevice.putAll(probeDevices(shown, detail, warnings));
    var seen = new LinkedHashMap<String, ProbedDevice>();
    for (var volume : volumes) {
      var mapping = unlocked.get(volume.uuid());
      var any = byDevice.get(mapping == null ? device(volume) : mapping.path());
      if (any != null) {
        seen.put(volume.uuid(), new ProbedDevice(any.device(), any.probe(), any.mounts(), mapping));
      }
    }
    return contents(seen, detail.thorough());
  }

  /// Probes devices whose mounts are known.
  private Map<String, ProbedDevice> probeDevices(
      Map<String, List<MountEntry>> devices, ProbeDepth detail, List<String> warnings)
      throws StorageException {
    var probed =
        devices.entrySet().stream()
            .filter(device -> detail.identity() || device.getValue().isEmpty())
            .map(Map.Entry::getKey)
            .toList();
    var probes =
        detail.thorough()
            ? BlkidResult.probeAll(host, probed, warnings)
            : BlkidResult.probeAllFast(host, probed, warnings);
    var seen = new HashMap<String, ProbedDevice>();
    devices.forEach((device, mounts) -> {
      var probe = probes.get(device);
      if (probe != null || !mounts.isEmpty()) {
        seen.put(
            device,
            new ProbedDevice(device, probe == null ? BlkidResult.EMPTY : probe, mounts, null));
      }
    });
    return seen;
  }

  /// The dm-crypt mappings, by volume uuid. Runs no command unless an encrypted volume is open.
  private Map<String, CryptMapping> unlocked(
      List<LogicalVolumeRow> volumes,
      Map<String, ProbedDevice> byDevice,
      ProbeDepth detail,
      List<String> warnings)
      throws StorageException {
    var encrypted =
        volumes.stream()
            .filter(volume -> volume.open().isYes())
            .filter(volume -> {
              var seen = byDevice.get(device(volume));
              return seen != null && seen.type().equals(FileSystemInfo.ENCRYPTED);
            })
            .toList();
    var unlocked = new LinkedHashMap<String, CryptMapping>();
    try {
      var all = encrypted.isEmpty() ? Map.<String, CryptMapping>of() : CryptMapping.readAll(host);
      for (var volume : encrypted) {
        var device = all.get(volume.deviceNumber());
        if (device != null) {
          unlocked.put(volume.uuid(), device);
        }
      }
    } catch (StorageException.CommandFailed e) {
      if (!detail.identity()) {
        throw e; // a plan must not treat an unlocked volume as locked
      }
      warnings.add(e.getMessage());
    }
    return unlocked;
  }

  private Map<String, VolumeContent> contents(Map<String, ProbedDevice> seen, boolean withSizes)
      throws StorageException {
    var queries =
        withSizes
            ? seen.values().stream().flatMap(any -> any.queries().stream()).toList()
            : List.<SizeQuery>of();
    var sizes = FileSystemSizeReader.read(host, queries);
    var contents = new HashMap<String, VolumeContent>();
    seen.forEach((volume, any) -> contents.put(volume, any.content(sizes)));
    return contents;
  }

  /// The content of any block device.
  ///
  /// @throws StorageException.NotFound if there is no such block device
  VolumeContent ofDevice(String device) throws StorageException {
    if (!host.run(HostCommand.of("test", "-b", device).withTimeout(DEADLINE)).succeeded()) {
      throw new StorageException.NotFound(
          "block device %s does not exist on %s; list devices with `lsblk`"
              .formatted(device, host.host()));
    }
    var probe = BlkidResult.probe(host, device);
    var seen =
        new ProbedDevice(device, probe, MountTableReader.read(host).of("", List.of(device)), null);
    return seen.content(Map.of());
  }

  /// Whether it is visible and readable: reading a suspended volume blocks, and an invalid one
  /// gives only errors.
  public static boolean canBeProbed(LogicalVolumeRow volume) {
    return volume.path() != null
        && volume.active()
        && !volume.isThinPool()
        && !volume.suspended().isYes()
        && !volume.snapshotInvalid()
        && !volume.healthStatus().equals("partial");
  }

  private static String device(LogicalVolumeRow volume) {
    return Objects.requireNonNullElse(volume.path(), "");
  }

  /// Probe result for a device, possibly still without its file system size.
  ///
  /// @param unlocked the dm-crypt mapping, for an encrypted volume
  private record ProbedDevice(
      String device, BlkidResult probe, List<MountEntry> mounts, @Nullable CryptMapping unlocked) {

    List<SizeQuery> queries() {
      // For a mounted file system, what blkid reads from disk may be stale.
      boolean isKnown = mounts.isEmpty() && probe.fileSystemBytes().isPresent();
      return isKnown || !FileSystemSizeReader.supports(type()) ? List.of() : List.of(query());
    }

    private SizeQuery query() {
      boolean byMountPoint = !mounts.isEmpty() && type().equals("xfs");
      return new SizeQuery(
          type(), byMountPoint ? mounts.getFirst().target() : device, byMountPoint);
    }

    private String type() {
      return mounts.isEmpty() ? probe.type() : mounts.getFirst().type();
    }

    VolumeContent content(Map<SizeQuery, Long> sizes) {
      var mount = mounts.isEmpty() ? null : mounts.getFirst();
      boolean isEmpty = unlocked != null && type().isEmpty() && !probe.ambivalent();
      return new VolumeContent(
          isEmpty ? FileSystemInfo.ENCRYPTED : type(),
          mount == null ? probe.usage() : "filesystem",
          probe.uuid(),
          fileSystemSize(sizes),
          mount == null ? null : mount.usedBytes(),
          mount == null ? null : mount.availableBytes(),
          mounts.stream().map(MountEntry::target).distinct().toList(),
          mount != null && mount.readOnly(),
          mount == null ? null : mount.failure().orElse(null),
          probe.ambivalent(),
          unlocked);
    }

    private @Nullable Long fileSystemSize(Map<SizeQuery, Long> sizes) {
      if (!FileSystemSizeReader.supports(type())) {
        return null;
      }
      var fileSystemSize =
          queries().isEmpty()
              ? Long.valueOf(probe.fileSystemBytes().orElseThrow())
              : sizes.get(query());
      return fileSystemSize == null || unlocked == null
          ? fileSystemSize
          : Long.valueOf(unlocked.offsetBytes() + fileSystemSize);
    }
  }
}
