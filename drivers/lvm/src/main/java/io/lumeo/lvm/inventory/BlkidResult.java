package io.lumeo.lvm.inventory;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.HostCommandRunner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Gatherers;

/// Result of `blkid -p` for a device. It probes the device because blkid's cache is often stale.
///
/// @param values tags such as `TYPE`, `UUID`, `USAGE`; empty if nothing was recognized
/// @param ambivalent whether it saw signatures of several types, and so names none
public record BlkidResult(Map<String, String> values, boolean ambivalent) {
  private static final Duration DEADLINE = Duration.ofSeconds(30);
  private static final String DEVICE = "DEVNAME";
  private static final int NOTHING_FOUND = 2;
  private static final int AMBIVALENT = 8;

  private static final List<String> BLKID = List.of("blkid", "-p", "-o", "export", "--");

  /// Skips ZFS, the most expensive probe: it reads four labels of 256 KiB from every candidate.
  private static final List<String> QUICK_BLKID =
      List.of("blkid", "-p", "-n", "nozfs_member", "-o", "export", "--");

  /// Devices per command.
  private static final int BATCH = 100;

  public static final BlkidResult EMPTY = new BlkidResult(Map.of(), false);

  public BlkidResult {
    values = Map.copyOf(values);
  }

  public String type() {
    return values.getOrDefault("TYPE", values.getOrDefault("PTTYPE", ""));
  }

  public String usage() {
    return values.getOrDefault("USAGE", values.containsKey("PTTYPE") ? "partitiontable" : "");
  }

  String uuid() {
    return values.getOrDefault("UUID", "");
  }

  /// The size of the file system, if blkid is new enough to report it.
  OptionalLong fileSystemBytes() {
    try {
      return values.containsKey("FSLASTBLOCK") && values.containsKey("FSBLOCKSIZE")
          ? OptionalLong.of(
              Math.multiplyExact(
                  Long.parseLong(values.get("FSLASTBLOCK")),
                  Long.parseLong(values.get("FSBLOCKSIZE"))))
          : OptionalLong.empty();
    } catch (NumberFormatException | ArithmeticException malformed) {
      return OptionalLong.empty();
    }
  }

  /// Probes devices. `blkid` stops at the first one without a result, and its exit status says why;
  /// `find` then probes the rest.
  ///
  /// @param warnings gets a line for each unreadable device, which the result omits
  static Map<String, BlkidResult> probeAll(
      HostCommandRunner host, List<String> devices, List<String> warnings) throws StorageException {
    var found = new HashMap<String, BlkidResult>();
    for (var batch : batches(devices)) {
      var result = host.run(command(batch));
      found.putAll(parse(result.stdout()));
      var unreported = unreported(batch, found);
      if (!unreported.isEmpty()) {
        // `blkid` stopped at the first of these.
        put(host, unreported.getFirst(), result, found, warnings);
        probeEach(host, unreported.subList(1, unreported.size()), found, warnings);
      }
    }
    return found;
  }

  /// Like [#probeAll] at a tenth of the CPU time and I/O, for display only. ZFS is probed only
  /// where nothing else is found, so stale ZFS labels under a file system do not make it
  /// [#ambivalent].
  static Map<String, BlkidResult> probeAllFast(
      HostCommandRunner host, List<String> devices, List<String> warnings) throws StorageException {
    var found = new HashMap<String, BlkidResult>();
    for (var batch : batches(devices)) {
      found.putAll(parse(host.run(command(QUICK_BLKID, batch)).stdout()));
      probeEach(host, unreported(batch, found), found, warnings);
    }
    return found;
  }

  /// Splits the targets of a command, as the argument vector is limited.
  public static <T> List<List<T>> batches(List<T> targets) {
    return targets.stream().gather(Gatherers.windowFixed(BATCH)).toList();
  }

  private static List<String> unreported(List<String> devices, Map<String, BlkidResult> found) {
    return devices.stream().filter(device -> !found.containsKey(device)).toList();
  }

  private static void put(
      HostCommandRunner host,
      String device,
      CommandResult result,
      Map<String, BlkidResult> found,
      List<String> warnings)
      throws StorageException {
    try {
      found.put(device, withoutType(host, command(List.of(device)), result));
    } catch (StorageException.CommandFailed unreadable) {
      warnings.add(unreadable.getMessage());
    }
  }

  /// Runs one `blkid` per device from one command. If stderr is empty, devices without output are
  /// blank; otherwise each of them is probed alone.
  private static void probeEach(
      HostCommandRunner host,
      List<String> devices,
      Map<String, BlkidResult> found,
      List<String> warnings)
      throws StorageException {
    boolean noErrors = false;
    if (devices.size() > 1) {
      var arguments = new ArrayList<>(List.of("find"));
      arguments.addAll(devices);
      arguments.addAll(List.of("-maxdepth", "0", "-exec"));
      arguments.addAll(BLKID);
      arguments.addAll(List.of("{}", ";"));
      var result = host.run(HostCommand.of(arguments).withTimeout(DEADLINE));
      found.putAll(parse(result.stdout()));
      noErrors = result.stderr().isBlank();
    }
    for (var device : devices) {
      if (!found.containsKey(device) && noErrors) {
        found.put(device, EMPTY);
      } else if (!found.containsKey(device)) {
        var result = host.run(command(List.of(device)));
        found.putAll(parse(result.stdout()));
        if (!found.containsKey(device)) {
          put(host, device, result, found, warnings);
        }
      }
    }
  }

  /// Probes one device. `blkid` reports a missing or unopenable device as blank, so callers must
  /// check first.
  public static BlkidResult probe(HostCommandRunner host, String device) throws StorageException {
    return run(host, command(List.of(device)), device);
  }

  /// Probes a range of one device.
  public static BlkidResult probeRange(
      HostCommandRunner host, String device, long offsetBytes, long sizeBytes)
      throws StorageException {
    var blkid = new ArrayList<>(BLKID);
    blkid.addAll(2, List.of("-O", Long.toString(offsetBytes), "-S", Long.toString(sizeBytes)));
    return run(host, command(blkid, List.of(device)), device);
  }

  private static BlkidResult run(HostCommandRunner host, HostCommand command, String device)
      throws StorageException {
    var result = host.run(command);
    return result.succeeded()
        ? parse(result.stdout()).getOrDefault(device, EMPTY)
        : withoutType(host, command, result);
  }

  /// Interprets the exit status for a device without output.
  private static BlkidResult withoutType(
      HostCommandRunner host, HostCommand command, CommandResult result) throws StorageException {
    return switch (result.exitCode()) {
      case AMBIVALENT -> new BlkidResult(Map.of(), true);
      case 0, NOTHING_FOUND -> EMPTY;
      default -> throw host.toFailure(command, result);
    };
  }

  public static HostCommand command(List<String> devices) {
    return command(BLKID, devices);
  }

  private static HostCommand command(List<String> blkid, List<String> devices) {
    var arguments = new ArrayList<>(blkid);
    arguments.addAll(devices);
    return HostCommand.of(arguments).withTimeout(DEADLINE);
  }

  /// Parses `NAME=value` lines; `DEVNAME` starts a device. Shell metacharacters are escaped with a
  /// backslash.
  public static Map<String, BlkidResult> parse(String output) {
    var byDevice = new HashMap<String, Map<String, String>>();
    var values = new HashMap<String, String>();
    for (var line : output.lines().toList()) {
      int equals = line.indexOf('=');
      if (equals > 0) {
        var name = line.substring(0, equals);
        var value = line.substring(equals + 1).replaceAll("\\\\(.)", "$1");
        if (name.equals(DEVICE)) {
          values = new HashMap<>();
          byDevice.put(value, values);
        }
        values.put(name, value);
      }
    }
    var found = new HashMap<String, BlkidResult>();
    byDevice.forEach((device, tags) -> found.put(device, new BlkidResult(tags, false)));
    return found;
  }
}
