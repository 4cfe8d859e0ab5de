package io.lumeo.lvm.inventory;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.plan.LvmNameRules;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/// The dm-crypt mapping of an unlocked encrypted volume.
///
/// @param name the name in `/dev/mapper`
/// @param offsetBytes the start offset on the volume, after the LUKS header
/// @param sizeBytes the mapped size
/// @param requiresKey whether the key is in the kernel keyring, as with LUKS2: then `cryptsetup
///   resize` needs the key file
/// @param discards whether discards are passed down
public record CryptMapping(
    String name, long offsetBytes, long sizeBytes, boolean requiresKey, boolean discards) {
  private static final Duration DEADLINE = Duration.ofSeconds(20);

  /// `dmsetup` masks keys with zeros.
  private static final HostCommand COMMAND =
      HostCommand.of("dmsetup", "table", "--target", "crypt").withTimeout(DEADLINE);

  /// `NAME: 0 SECTORS crypt CIPHER KEY IV_OFFSET MAJOR:MINOR OFFSET [COUNT OPTION…]`; a key that is
  /// in a keyring has a colon in front.
  private static final Pattern LINE =
      Pattern.compile(
          "(?<name>\\S+): 0 (?<size>\\d{1,15}) crypt \\S+ (?<key>\\S+) \\d+ (?<below>\\d+:\\d+)"
              + " (?<offset>\\d{1,15})(?<options>.*)");

  private static final Pattern ANY_LINE =
      Pattern.compile("\\S+: \\d+ \\d+ crypt .*|No devices found");

  /// The end offset on the volume.
  public long endBytes() {
    return offsetBytes + sizeBytes;
  }

  public String path() {
    return path(name);
  }

  public static String path(String name) {
    return "/dev/mapper/" + name;
  }

  /// Lumeo's name for a volume's mapping. Dashes are doubled as in LVM, which never uses this
  /// suffix, so names cannot collide.
  public static String nameFor(String group, String volume) {
    return LvmNameRules.deviceName(group, volume) + "-crypt";
  }

  /// Reads a host's mappings, keyed by the number of the underlying device, such as `253:4`.
  static Map<String, CryptMapping> readAll(HostCommandRunner host) throws StorageException {
    var output = host.expectSuccess(COMMAND);
    if (!output.lines().allMatch(line -> ANY_LINE.matcher(line).matches())) {
      throw new StorageException.CommandFailed(
          "cannot list unlocked volumes on %s: unexpected dmsetup output: %s"
              .formatted(host.host(), HumanFormat.sanitize(output.strip())));
    }
    return parse(output);
  }

  public static Map<String, CryptMapping> parse(String output) {
    var all = new HashMap<String, CryptMapping>();
    for (var line : output.lines().toList()) {
      var fields = LINE.matcher(line);
      if (fields.matches()) {
        all.put(
            fields.group("below"),
            new CryptMapping(
                fields.group("name"),
                Long.parseLong(fields.group("offset")) * UnitFormat.SECTOR_BYTES,
                Long.parseLong(fields.group("size")) * UnitFormat.SECTOR_BYTES,
                fields.group("key").startsWith(":"),
                fields.group("options").contains(" allow_discards")));
      }
    }
    return all;
  }
}
