package io.lumeo.tuning;

import static io.lumeo.common.text.HumanFormat.bytes;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.block.StorageException.PartiallyApplied;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.LvmCommandBuilder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// A volume group for scratch volumes, which are all removed on close, even after a failure.
/// Leftovers of a killed process are found by their tag at the next start.
///
/// Not thread-safe.
final class ScratchVolumeGroup implements AutoCloseable {
  private static final Pattern GROUP = Pattern.compile("[A-Za-z0-9+_.][A-Za-z0-9+_.-]*");
  private static final String OWN_GROUP = "lumeo_tune";

  /// `blkid` found nothing on a device.
  private static final int NOTHING_FOUND = 2;

  /// The space left free in an existing volume group.
  private static final int RESERVE_PERCENT = 5;

  private final HostCommandRunner host;
  private final String group;
  private final List<String> devices;
  private final Optional<String> fast;

  /// The volumes created and not yet removed.
  private final Set<String> created = new LinkedHashSet<>();

  private int nameCounter;

  private ScratchVolumeGroup(
      HostCommandRunner host, String group, List<String> devices, Optional<String> fast) {
    this.host = host;
    this.group = group;
    this.devices = devices;
    this.fast = fast;
  }

  /// Prepares the volume group after the user confirms.
  ///
  /// @param neededBytes the benchmark's peak space usage
  /// @throws Refused if a device is not empty
  static ScratchVolumeGroup open(
      HostCommandRunner host,
      BenchmarkScratchLocation location,
      long neededBytes,
      ConfirmationPrompt consent)
      throws StorageException {
    return switch (location) {
      case BenchmarkScratchLocation.ExistingGroup(var name) ->
          openExisting(host, name, neededBytes, consent);
      case BenchmarkScratchLocation.EmptyDevices(var paths, var fast) ->
          createOnDevices(host, paths, fast, neededBytes, consent);
    };
  }

  // --- existing volume group

  private static ScratchVolumeGroup openExisting(
      HostCommandRunner host, String name, long neededBytes, ConfirmationPrompt consent)
      throws StorageException {
    if (!GROUP.matcher(name).matches()) {
      throw new Refused("invalid volume group name '%s'".formatted(name));
    }
    var sizes = lvm("vgs", "--noheadings", "--separator", "\t", "-o", "vg_size,vg_free", name);
    var result = host.run(sizes);
    if (!result.succeeded()) {
      throw result.stderr().contains("\"%s\" not found".formatted(name))
          ? new StorageException.NotFound(
              "volume group %s does not exist on %s; list volume groups with `vgs`"
                  .formatted(name, host.host()))
          : host.toFailure(sizes, result);
    }
    var fields = result.stdout().strip().split("\t", -1);
    if (fields.length != 2
        || !Arrays.stream(fields).allMatch(word -> word.matches("[0-9]{1,18}"))) {
      throw new StorageException.CommandFailed(
          "LVM did not report the size of volume group %s on %s".formatted(name, host.host()));
    }
    checkFreeSpace(name, Long.parseLong(fields[0]), Long.parseLong(fields[1]), neededBytes);
    confirm(
        consent,
        ("create scratch volumes of up to %s in volume group %s on %s and write to them at"
                + " full speed")
            .formatted(bytes(neededBytes), name, host.host()));
    return new ScratchVolumeGroup(host, name, DevicePathValidator.of(host, name), Optional.empty());
  }

  private static void checkFreeSpace(String name, long size, long free, long needed)
      throws OutOfSpace {
    long usable = free - size / 100 * RESERVE_PERCENT;
    if (needed > usable) {
      throw new OutOfSpace(
          ("the benchmark needs %s, but volume group %s has %s free and %d %% of its size"
                  + " must stay free; reduce the benchmark size, or specify devices")
              .formatted(bytes(needed), name, bytes(free), RESERVE_PERCENT),
          needed - usable);
    }
  }

  // --- dedicated devices

  private static ScratchVolumeGroup createOnDevices(
      HostCommandRunner host,
      List<String> paths,
      Optional<String> fast,
      long neededBytes,
      ConfirmationPrompt consent)
      throws StorageException {
    var all = new ArrayList<>(paths);
    fast.ifPresent(all::add);
    for (var device : all) {
      checkEmpty(host, device);
    }
    confirm(
        consent,
        "use %s on %s for scratch volumes and destroy all data on %s"
            .formatted(String.join(", ", all), host.host(), all.size() == 1 ? "it" : "them"));
    var create = new ArrayList<>(List.of("-y", "--addtag", ScratchResource.TAG, OWN_GROUP));
    create.addAll(all);
    host.expectSuccess(HostCommand.of(LvmCommandBuilder.of("vgcreate", create)));
    var bench = new ScratchVolumeGroup(host, OWN_GROUP, List.copyOf(paths), fast);
    bench.created.add(OWN_GROUP);
    try {
      bench.checkDeviceCapacity(neededBytes);
      return bench;
    } catch (StorageException failure) {
      try (bench) {
        throw failure;
      }
    }
  }

  private void checkDeviceCapacity(long neededBytes) throws StorageException {
    var free = host.expectSuccess(lvm("vgs", "--noheadings", "-o", "vg_free", group)).strip();
    long usable = free.matches("[0-9]{1,18}") ? Long.parseLong(free) : 0;
    if (neededBytes > usable) {
      throw new OutOfSpace(
          ("the benchmark needs %s, but the devices have %s; reduce the benchmark size, or"
                  + " add devices")
              .formatted(bytes(neededBytes), bytes(usable)),
          neededBytes - usable);
    }
  }

  /// Checks that a device has no file system, partition table or LVM signature.
  private static void checkEmpty(HostCommandRunner host, String device) throws StorageException {
    DevicePathValidator.check(device);
    if (!host.run(HostCommand.of("test", "-b", device)).succeeded()) {
      throw new StorageException.NotFound(
          "block device %s does not exist on %s; list devices with `lsblk`"
              .formatted(device, host.host()));
    }
    var probe = host.run(HostCommand.of("blkid", "-p", "-o", "export", "--", device));
    if (probe.exitCode() != NOTHING_FOUND) {
      throw new Refused(
          "%s on %s is not empty: %s; if the data is not needed, run `wipefs --all %s` first"
              .formatted(device, host.host(), probe.stdout().strip().replace('\n', ' '), device));
    }
  }

  private static void confirm(ConfirmationPrompt consent, String label) throws StorageException {
    if (!consent.confirm(label)) {
      throw new StorageException.Cancelled("not confirmed: " + label + "; nothing was changed");
    }
  }

  // --- creation

  /// How many devices there are for data.
  int deviceCount() {
    return devices.size();
  }

  /// Whether there is a faster device for metadata.
  boolean hasFastDevice() {
    return fast.isPresent();
  }

  ScratchVolume linear(long bytes) throws StorageException {
    return create("linear", List.of("--type", "linear", "-L", size(bytes)), devices);
  }

  /// Across all devices.
  ScratchVolume striped(long bytes) throws StorageException {
    return create(
        "striped",
        List.of("--type", "striped", "-i", Integer.toString(devices.size()), "-L", size(bytes)),
        devices);
  }

  /// A mirror on two devices. The initial sync is skipped, since only written data is read.
  ScratchVolume mirrored(long bytes) throws StorageException {
    return create(
        "mirrored", List.of("--type", "raid1", "-m", "1", "--nosync", "-L", size(bytes)), devices);
  }

  /// @param metadataBytes at least 2 MiB
  ScratchVolume pool(long bytes, long chunkBytes, long metadataBytes) throws StorageException {
    var options = new ArrayList<>(List.of("--type", "thin-pool", "-L", size(bytes)));
    options.addAll(List.of("-c", size(chunkBytes), "--poolmetadatasize", size(metadataBytes)));
    return create("pool", options, devices);
  }

  /// Creates a thin pool with its metadata on the fast device.
  ScratchVolume poolWithFastMetadata(long bytes, long chunkBytes, long metadataBytes)
      throws StorageException {
    var metadata =
        create(
            "meta",
            List.of("--type", "linear", "-L", size(metadataBytes)),
            List.of(fast.orElseThrow()));
    var data = create("pool", List.of("--type", "linear", "-L", size(bytes)), devices);
    var options = new ArrayList<>(List.of("-y", "--type", "thin-pool", "-c", size(chunkBytes)));
    options.addAll(List.of("--poolmetadata", metadata.fullName(), data.fullName()));
    host.expectSuccess(HostCommand.of(LvmCommandBuilder.of("lvconvert", options)));
    created.remove(metadata.fullName());
    // The conversion leaves the tag behind on a hidden part.
    host.expectSuccess(lvm("lvchange", "--addtag", ScratchResource.TAG, data.fullName()));
    return data;
  }

  ScratchVolume thin(ScratchVolume pool, long bytes) throws StorageException {
    return create(
        "thin", List.of("--type", "thin", "-V", size(bytes), "--thinpool", pool.name()), List.of());
  }

  ScratchVolume thinSnapshot(ScratchVolume of) throws StorageException {
    return snapshot("snap", List.of("-kn"), of);
  }

  ScratchVolume classicSnapshot(ScratchVolume of, long storeBytes) throws StorageException {
    return snapshot("cow", List.of("-L", size(storeBytes)), of);
  }

  private ScratchVolume snapshot(String label, List<String> options, ScratchVolume of)
      throws StorageException {
    var snapshot = next(label);
    var all = new ArrayList<>(List.of("-y", "-s"));
    all.addAll(options);
    all.addAll(List.of("-n", snapshot.name(), "--addtag", ScratchResource.TAG, of.fullName()));
    return lvcreate(snapshot, all);
  }

  private ScratchVolume create(String label, List<String> arguments, List<String> targetDevices)
      throws StorageException {
    var scratch = next(label);
    var all = new ArrayList<>(List.of("-y", "-n", scratch.name(), "--addtag", ScratchResource.TAG));
    all.addAll(arguments);
    all.add(group);
    all.addAll(targetDevices);
    return lvcreate(scratch, all);
  }

  private ScratchVolume lvcreate(ScratchVolume scratch, List<String> arguments)
      throws StorageException {
    host.expectSuccess(HostCommand.of(LvmCommandBuilder.of("lvcreate", arguments)));
    created.add(scratch.fullName());
    return scratch;
  }

  private ScratchVolume next(String label) {
    nameCounter++;
    return new ScratchVolume(group, "lumeo_tune_%s%d".formatted(label, nameCounter));
  }

  /// LVM rounds it up to whole extents.
  private static String size(long bytes) {
    return Math.ceilDiv(bytes, 1024) + "k";
  }

  private static HostCommand lvm(String command, String... arguments) {
    return HostCommand.of(LvmCommandBuilder.of(command, arguments));
  }

  // --- removal

  /// Removes all scratch volumes but keeps the volume group.
  void clear() throws StorageException {
    removeAll(kind -> kind != ScratchResource.Kind.GROUP);
  }

  @Override
  public void close() throws StorageException {
    try (var _ = DeferredInterrupt.begin()) {
      removeAll(_ -> true);
    }
  }

  private void removeAll(Predicate<ScratchResource.Kind> wanted) throws StorageException {
    var failures = new ArrayList<StorageException>();
    for (var leftover : listOwned()) {
      if (wanted.test(leftover.kind())) {
        try {
          leftover.remove(host);
          created.remove(leftover.name());
        } catch (StorageException failure) {
          failures.add(failure);
        }
      }
    }
    if (!failures.isEmpty()) {
      throw new PartiallyApplied(
          ("cannot remove the scratch volumes in volume group %s on %s: %s; `lvs -S"
                  + " 'lv_tags={\"%s\"}'` lists them, and the next benchmark removes them")
              .formatted(group, host.host(), failures.getFirst().getMessage(), ScratchResource.TAG),
          failures.getFirst());
    }
  }

  /// Uses the devices we know; LVM's list is only for leftovers.
  private ScratchResource withDevices(ScratchResource leftover) {
    if (leftover.kind() != ScratchResource.Kind.GROUP) {
      return leftover;
    }
    var all = new ArrayList<>(devices);
    fast.ifPresent(all::add);
    return new ScratchResource(leftover.kind(), leftover.uuid(), leftover.name(), all);
  }

  /// Our volumes as LVM lists them. A list that lacks one we created is an error, not proof that
  /// nothing is left.
  private List<ScratchResource> listOwned() throws StorageException {
    var found =
        ScratchResource.find(host).stream()
            .filter(leftover ->
                leftover.name().equals(group) || leftover.name().startsWith(group + "/"))
            .map(this::withDevices)
            .toList();
    var missing = new LinkedHashSet<>(created);
    found.forEach(leftover -> missing.remove(leftover.name()));
    if (!missing.isEmpty()) {
      throw new StorageException.CommandFailed(
          ("LVM on %s does not list %s, which the benchmark created; check for volumes with"
                  + " the tag %s")
              .formatted(host.host(), String.join(", ", missing), ScratchResource.TAG));
    }
    return found;
  }
}
