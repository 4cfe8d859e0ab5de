package io.lumeo.lvm.inventory;

import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.HostCommands;
import io.lumeo.lvm.health.FileSystemSpan;
import io.lumeo.lvm.health.FileSystemSpan.Query;
import io.lumeo.lvm.inventory.HostState.Content;
import io.lumeo.lvm.report.LvmReport;
import io.lumeo.lvm.report.VolumeRow;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.StorageSystemException;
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
public record ContentReader(HostCommands host) {
  private static final Duration DEADLINE = Duration.ofSeconds(20);

  /// Depth of a probe.
  ///
  /// @param identity whether to run `blkid` on mounted devices too, for their uuid
  /// @param decisive whether to read file system sizes and probe all signatures, as planning
  ///     requires
  private record Detail(boolean identity, boolean decisive) {}

  /// Reads the type and mounts of each volume's content, and optionally its size and all
  /// signatures.
  Map<String, Content> all(LvmReport report, boolean closely, List<String> warnings)
      throws StorageSystemException {
    return read(report, _ -> true, new Detail(true, closely), warnings);
  }

  /// Content and file system size of these volumes, for extending them.
  Map<String, Content> of(LvmReport report, Set<String> volumes) throws StorageSystemException {
    return read(
        report,
        volume -> volumes.contains(volume.uuid()),
        new Detail(false, true),
        new ArrayList<>());
  }

  private Map<String, Content> read(
      LvmReport report, Predicate<VolumeRow> wanted, Detail detail, List<String> warnings)
      throws StorageSystemException {
    var volumes =
        report.volumes().filter(volume -> canBeProbed(volume) && wanted.test(volume)).toList();
    if (volumes.isEmpty()) {
      return Map.of();
    }
    var table = MountTable.read(host);
    var mounts = new LinkedHashMap<String, List<Mount>>();
    for (var volume : volumes) {
      var device = device(volume);
      mounts.put(
          device, table.of(volume.deviceNumber(), List.of(device, volume.deviceMapperPath())));
    }
    var byDevice = look(mounts, detail, warnings);
    var unlocked = unlocked(volumes, byDevice, detail, warnings);
    var shown = new LinkedHashMap<String, List<Mount>>();
    for (var device : unlocked.values()) {
      shown.put(device.path(), table.of("none", List.of(device.path())));
    }
    byDevice.putAll(look(shown, detail, warnings));
    var seen = new LinkedHashMap<String, Seen>();
    for (var volume : volumes) {
      var behind = unlocked.get(volume.uuid());
      var any = byDevice.get(behind == null ? device(volume) : behind.path());
      if (any != null) {
        seen.put(volume.uuid(), new Seen(any.device(), any.probe(), any.mounts(), behind));
      }
    }
    return contents(seen, detail.decisive());
  }

  /// Probes devices whose mounts are known.
  private Map<String, Seen> look(
      Map<String, List<Mount>> devices, Detail detail, List<String> warnings)
      throws StorageSystemException {
    var probed =
        devices.entrySet().stream()
            .filter(device -> detail.identity() || device.getValue().isEmpty())
            .map(Map.Entry::getKey)
            .toList();
    var probes =
        detail.decisive()
            ? BlockProbe.all(host, probed, warnings)
            : BlockProbe.quickly(host, probed, warnings);
    var seen = new HashMap<String, Seen>();
    devices.forEach((device, mounts) -> {
      var probe = probes.get(device);
      if (probe != null || !mounts.isEmpty()) {
        seen.put(
            device, new Seen(device, probe == null ? BlockProbe.NOTHING : probe, mounts, null));
      }
    });
    return seen;
  }

  /// The dm-crypt mappings, by volume uuid. Runs no command unless an encrypted volume is open.
  private Map<String, CryptMapping> unlocked(
      List<VolumeRow> volumes, Map<String, Seen> byDevice, Detail detail, List<String> warnings)
      throws StorageSystemException {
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
      var all = encrypted.isEmpty() ? Map.<String, CryptMapping>of() : CryptMapping.all(host);
      for (var volume : encrypted) {
        var device = all.get(volume.deviceNumber());
        if (device != null) {
          unlocked.put(volume.uuid(), device);
        }
      }
    } catch (StorageSystemException.CommandFailed silent) {
      if (!detail.identity()) {
        throw silent; // a plan must not treat an unlocked volume as locked
      }
      warnings.add(silent.getMessage());
    }
    return unlocked;
  }

  private Map<String, Content> contents(Map<String, Seen> seen, boolean withSpans)
      throws StorageSystemException {
    var queries =
        withSpans
            ? seen.values().stream().flatMap(any -> any.queries().stream()).toList()
            : List.<Query>of();
    var spans = FileSystemSpan.ask(host, queries);
    var contents = new HashMap<String, Content>();
    seen.forEach((volume, any) -> contents.put(volume, any.content(spans)));
    return contents;
  }

  /// The content of any block device.
  ///
  /// @throws StorageSystemException.NotFound if there is no such block device
  Content ofDevice(String device) throws StorageSystemException {
    if (!host.run(HostCommand.of("test", "-b", device).withTimeout(DEADLINE)).succeeded()) {
      throw new StorageSystemException.NotFound(
          "block device %s does not exist on %s; list devices with `lsblk`"
              .formatted(device, host.host()));
    }
    var probe = BlockProbe.one(host, device);
    var seen = new Seen(device, probe, MountTable.read(host).of("", List.of(device)), null);
    return seen.content(Map.of());
  }

  /// Whether it is visible and readable: reading a suspended volume blocks, and an invalid one
  /// gives only errors.
  public static boolean canBeProbed(VolumeRow volume) {
    return volume.path() != null
        && volume.active()
        && !volume.isThinPool()
        && !volume.suspended().isYes()
        && !volume.snapshotInvalid()
        && !volume.healthStatus().equals("partial");
  }

  private static String device(VolumeRow volume) {
    return Objects.requireNonNullElse(volume.path(), "");
  }

  /// Probe result for a device, possibly still without its file system size.
  ///
  /// @param unlocked the dm-crypt mapping, for an encrypted volume
  private record Seen(
      String device, BlockProbe probe, List<Mount> mounts, @Nullable CryptMapping unlocked) {

    List<Query> queries() {
      // For a mounted file system, what blkid reads from disk may be stale.
      boolean isKnown = mounts.isEmpty() && probe.spannedBytes().isPresent();
      return isKnown || !FileSystemSpan.knows(type()) ? List.of() : List.of(query());
    }

    private Query query() {
      boolean byMountPoint = !mounts.isEmpty() && type().equals("xfs");
      return new Query(type(), byMountPoint ? mounts.getFirst().target() : device, byMountPoint);
    }

    private String type() {
      return mounts.isEmpty() ? probe.type() : mounts.getFirst().type();
    }

    Content content(Map<Query, Long> spans) {
      var mount = mounts.isEmpty() ? null : mounts.getFirst();
      boolean isEmpty = unlocked != null && type().isEmpty() && !probe.ambivalent();
      return new Content(
          isEmpty ? FileSystemInfo.ENCRYPTED : type(),
          mount == null ? probe.usage() : "filesystem",
          probe.uuid(),
          span(spans),
          mount == null ? null : mount.usedBytes(),
          mount == null ? null : mount.availableBytes(),
          mounts.stream().map(Mount::target).distinct().toList(),
          mount != null && mount.readOnly(),
          probe.ambivalent(),
          unlocked);
    }

    private @Nullable Long span(Map<Query, Long> spans) {
      if (!FileSystemSpan.knows(type())) {
        return null;
      }
      var span =
          queries().isEmpty()
              ? Long.valueOf(probe.spannedBytes().orElseThrow())
              : spans.get(query());
      return span == null || unlocked == null ? span : Long.valueOf(unlocked.offsetBytes() + span);
    }
  }
}
