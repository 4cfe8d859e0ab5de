package io.lumeo.lvm;

import io.lumeo.commands.Command;
import io.lumeo.lvm.FileSystemSpan.Question;
import io.lumeo.lvm.HostState.Content;
import io.lumeo.storage.FileSystem;
import io.lumeo.storage.StorageFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Looks at what lies on a host's volumes: `findmnt` says what is mounted, `blkid` what the rest
/// is, and the tools of a file system how far it reaches. On an encrypted volume that is unlocked
/// they look through the device that shows it.
final class ContentReader {
  private static final Duration DEADLINE = Duration.ofSeconds(20);

  private final HostCommands host;

  ContentReader(HostCommands host) {
    this.host = host;
  }

  /// How much is asked.
  ///
  /// @param identity whether `blkid` is asked of what is mounted too, for its uuid
  /// @param decisive whether something is decided by it: then it is asked how far each file system
  ///   reaches, and every signature is looked for
  private record Detail(boolean identity, boolean decisive) {}

  /// What is on each volume, and where that is mounted; not how far it reaches.
  Map<String, Content> all(LvmReport report, List<String> warnings) throws StorageFailure {
    return read(report, _ -> true, new Detail(true, false), warnings);
  }

  /// All that can be said of each volume.
  Map<String, Content> closely(LvmReport report, List<String> warnings) throws StorageFailure {
    return read(report, _ -> true, new Detail(true, true), warnings);
  }

  /// What is on the volumes of these uuids and how far it reaches, for whoever makes it larger.
  Map<String, Content> of(LvmReport report, Set<String> volumes) throws StorageFailure {
    return read(
        report,
        volume -> volumes.contains(volume.uuid()),
        new Detail(false, true),
        new ArrayList<>());
  }

  private Map<String, Content> read(
      LvmReport report, Predicate<VolumeRow> wanted, Detail detail, List<String> warnings)
      throws StorageFailure {
    var volumes =
        report.groups().stream()
            .flatMap(group -> group.volumes().stream())
            .filter(volume -> canBeLookedAt(volume) && wanted.test(volume))
            .toList();
    if (volumes.isEmpty()) {
      return Map.of();
    }
    var table = MountTable.read(host);
    var mounts = new LinkedHashMap<String, List<Mount>>();
    for (var volume : volumes) {
      var device = device(volume);
      mounts.put(device, table.of(number(volume), List.of(device, volume.deviceMapperPath())));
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
        seen.put(volume.uuid(), any.behind(behind));
      }
    }
    return contents(seen, detail.decisive());
  }

  /// Looks at devices, of which it is known where they are mounted.
  private Map<String, Seen> look(
      Map<String, List<Mount>> devices, Detail detail, List<String> warnings)
      throws StorageFailure {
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

  /// The devices that show what is on encrypted volumes, by the uuid of the volume. A host that has
  /// none that is in use is asked nothing.
  private Map<String, Unlocked> unlocked(
      List<VolumeRow> volumes, Map<String, Seen> byDevice, Detail detail, List<String> warnings)
      throws StorageFailure {
    var encrypted =
        volumes.stream()
            .filter(volume -> volume.open().isYes())
            .filter(volume -> {
              var seen = byDevice.get(device(volume));
              return seen != null && seen.type().equals(FileSystem.ENCRYPTED);
            })
            .toList();
    var unlocked = new LinkedHashMap<String, Unlocked>();
    try {
      var all = encrypted.isEmpty() ? Map.<String, Unlocked>of() : Unlocked.all(host);
      for (var volume : encrypted) {
        var device = all.get(number(volume));
        if (device != null) {
          unlocked.put(volume.uuid(), device);
        }
      }
    } catch (StorageFailure.CommandFailed silent) {
      if (!detail.identity()) {
        throw silent; // a plan must not take what is unlocked for locked
      }
      warnings.add(silent.getMessage());
    }
    return unlocked;
  }

  private Map<String, Content> contents(Map<String, Seen> seen, boolean withSpans)
      throws StorageFailure {
    var questions =
        withSpans
            ? seen.values().stream().flatMap(any -> any.questions().stream()).toList()
            : List.<Question>of();
    var spans = FileSystemSpan.ask(host, questions);
    var contents = new HashMap<String, Content>();
    seen.forEach((volume, any) -> contents.put(volume, any.content(spans)));
    return contents;
  }

  /// What lies on one device, which need not be LVM's.
  ///
  /// @throws StorageFailure.NotFound if there is no such block device
  Content ofDevice(String device) throws StorageFailure {
    if (!host.run(Command.of("test", "-b", device).within(DEADLINE)).succeeded()) {
      throw new StorageFailure.NotFound(
          "there is no block device %s on %s; `lsblk` lists those there are"
              .formatted(device, host.host()));
    }
    var probe = BlockProbe.one(host, device);
    var seen = new Seen(device, probe, MountTable.read(host).of("", List.of(device)), null);
    return seen.content(Map.of());
  }

  /// One that a user sees and that answers: reading a suspended one would wait for its resumption,
  /// an invalid one gives errors only.
  static boolean canBeLookedAt(VolumeRow volume) {
    return volume.path() != null
        && volume.active()
        && !volume.isThinPool()
        && !volume.suspended().isYes()
        && !volume.snapshotInvalid()
        && !volume.healthStatus().equals("partial");
  }

  private static String device(VolumeRow volume) {
    var path = volume.path();
    return path == null ? "" : path;
  }

  private static String number(VolumeRow volume) {
    var major = volume.kernelMajor();
    var minor = volume.kernelMinor();
    return major.isPresent() && minor.isPresent()
        ? major.getAsLong() + ":" + minor.getAsLong()
        : "none";
  }

  /// What was seen of a device, when what its file system spans may still have to be asked.
  ///
  /// @param unlocked set when it is what lies on an encrypted volume
  private record Seen(
      String device, BlockProbe probe, List<Mount> mounts, @Nullable Unlocked unlocked) {
    Seen behind(@Nullable Unlocked newUnlocked) {
      return new Seen(device, probe, mounts, newUnlocked);
    }

    List<Question> questions() {
      // What blkid reads of a mounted one may be older than what the kernel has of it.
      boolean isKnown = mounts.isEmpty() && probe.spannedBytes().isPresent();
      return isKnown || !FileSystemSpan.knows(type()) ? List.of() : List.of(question());
    }

    private Question question() {
      boolean byMountPoint = !mounts.isEmpty() && type().equals("xfs");
      return new Question(type(), byMountPoint ? mounts.getFirst().target() : device, byMountPoint);
    }

    private String type() {
      return mounts.isEmpty() ? probe.type() : mounts.getFirst().type();
    }

    Content content(Map<Question, Long> spans) {
      var mount = mounts.isEmpty() ? null : mounts.getFirst();
      boolean isEmpty = unlocked != null && type().isEmpty() && !probe.ambivalent();
      return new Content(
          isEmpty ? FileSystem.ENCRYPTED : type(),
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

    private @Nullable Long span(Map<Question, Long> spans) {
      if (!FileSystemSpan.knows(type())) {
        return null;
      }
      var span =
          questions().isEmpty()
              ? Long.valueOf(probe.spannedBytes().orElseThrow())
              : spans.get(question());
      return span == null || unlocked == null ? span : Long.valueOf(unlocked.offsetBytes() + span);
    }
  }
}
