package io.lumeo.lvm.inventory;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.LvmCommandBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// LVM's names for a host's block devices, unused ones included. LVM reports one of a device's many
/// names, not necessarily the target of its links.
public record DeviceNameResolver(HostCommandRunner host, List<String> names) {
  private static final Duration DEADLINE = Duration.ofMinutes(1);

  /// Reads the device names from LVM.
  public static DeviceNameResolver read(HostCommandRunner host) throws StorageException {
    // If device numbers are requested too, LVM lists only physical volumes.
    var listed =
        host.run(
            HostCommand.of(
                    LvmCommandBuilder.of("pvs", "-a", "--noheadings", "-o", "pv_name,vg_name"))
                .withTimeout(DEADLINE));
    return new DeviceNameResolver(
        host,
        listed
            .stdout()
            .lines()
            .map(line -> line.strip().split(" ", 2)[0])
            .filter(name -> name.startsWith("/"))
            .toList());
  }

  /// Translates paths to LVM's names, keeping those that LVM does not know.
  public List<String> resolve(List<String> paths) throws StorageException {
    if (names.isEmpty() || names.containsAll(paths)) {
      return paths;
    }
    var numbers = numbers(paths);
    return paths.stream().map(path -> lvmName(path, numbers)).toList();
  }

  private String lvmName(String path, Map<String, String> numbers) {
    var number = numbers.get(path);
    return names.stream()
        .filter(name -> name.equals(path) || (number != null && number.equals(numbers.get(name))))
        .findFirst()
        .orElse(path);
  }

  /// Returns device numbers by path, omitting missing devices.
  private Map<String, String> numbers(List<String> paths) throws StorageException {
    var command = new ArrayList<>(List.of("stat", "-L", "-c", "%t:%T %n", "--"));
    command.addAll(paths);
    command.addAll(names);
    var numbers = new HashMap<String, String>();
    for (var line :
        host.run(HostCommand.of(command).withTimeout(DEADLINE)).stdout().lines().toList()) {
      var fields = line.split(" ", 2);
      if (fields.length == 2) {
        numbers.put(fields[1], fields[0]);
      }
    }
    return numbers;
  }
}
