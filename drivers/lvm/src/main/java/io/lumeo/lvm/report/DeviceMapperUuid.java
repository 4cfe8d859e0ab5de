package io.lumeo.lvm.report;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.HostCommandRunner;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The uuid that LVM gives a volume's device in the kernel: `LVM-`, the group's and the volume's
/// uuid without dashes, and the layer. Unlike the name it outlives a rename.
///
/// @param volume the volume's uuid in LVM's own form, with dashes
/// @param layer what the device is of the volume: `tpool`, `real`, `cow`…; empty for the volume
///   itself
public record DeviceMapperUuid(String volume, String layer) {
  private static final Pattern PATTERN =
      Pattern.compile("LVM-[A-Za-z0-9]{32}([A-Za-z0-9]{32})(?:-(.*))?");

  private static final Duration DEADLINE = Duration.ofSeconds(20);

  /// The command that lists these fields and the uuid of each device.
  public static HostCommand listing(String fields) {
    return HostCommand.of(
            "dmsetup", "info", "-c", "--noheadings", "--separator", "\t", "-o", fields + ",uuid")
        .withTimeout(DEADLINE);
  }

  /// Runs a [#listing] and returns LVM's devices, keyed by their other fields joined with colons.
  public static Map<String, DeviceMapperUuid> list(HostCommandRunner host, HostCommand listing)
      throws StorageException {
    var devices = new HashMap<String, DeviceMapperUuid>();
    for (var line : host.expectSuccess(listing).lines().toList()) {
      var fields = Stream.of(line.split("\t", -1)).map(String::strip).toList();
      var key = String.join(":", fields.subList(0, fields.size() - 1));
      parse(fields.getLast()).ifPresent(uuid -> devices.put(key, uuid));
    }
    return devices;
  }

  static Optional<DeviceMapperUuid> parse(String text) {
    var found = PATTERN.matcher(text);
    if (!found.matches()) {
      return Optional.empty();
    }
    var layer = found.group(2);
    return Optional.of(new DeviceMapperUuid(dashed(found.group(1)), layer == null ? "" : layer));
  }

  /// LVM writes 6-4-4-4-4-4-6.
  private static String dashed(String letters) {
    var text = new StringBuilder(letters);
    for (int at : new int[] {26, 22, 18, 14, 10, 6}) {
      text.insert(at, '-');
    }
    return text.toString();
  }
}
