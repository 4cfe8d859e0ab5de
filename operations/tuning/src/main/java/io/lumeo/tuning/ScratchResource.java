package io.lumeo.tuning;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.LvmCommandBuilder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;

/// A scratch volume, pool or volume group, tagged at creation by this benchmark or a killed one.
///
/// @param kind the type; types are declared in removal order
/// @param name `group/volume`, or a volume group's name
/// @param devices the devices of a volume group
record ScratchResource(Kind kind, String uuid, String name, List<String> devices) {
  /// The tag on every object that a benchmark creates.
  static final String TAG = "lumeo.tune";

  private static final String SEPARATOR = "\t";

  /// Only report rows start like this; LVM's messages do not.
  private static final Pattern UUID = Pattern.compile("[A-Za-z0-9-]+");

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9+_.][A-Za-z0-9+_./-]*");

  enum Kind {
    SNAPSHOT,
    VOLUME,
    POOL,
    GROUP
  }

  ScratchResource {
    devices = List.copyOf(devices);
  }

  /// Lists all tagged objects in removal order.
  static List<ScratchResource> find(HostCommandRunner host) throws StorageException {
    var found = new ArrayList<ScratchResource>();
    for (var line : report(host, "lvs", "lv_tags", "lv_uuid,lv_full_name,lv_layout,lv_role")) {
      found.add(new ScratchResource(kind(line[2], line[3]), line[0], line[1], List.of()));
    }
    for (var line : report(host, "vgs", "vg_tags", "vg_uuid,vg_name")) {
      found.add(
          new ScratchResource(Kind.GROUP, line[0], line[1], DevicePathValidator.of(host, line[1])));
    }
    return found.stream().sorted(Comparator.comparing(ScratchResource::kind)).toList();
  }

  private static Kind kind(String layout, String role) {
    if (layout.contains("pool")) {
      return Kind.POOL;
    }
    return role.contains("snapshot") ? Kind.SNAPSHOT : Kind.VOLUME;
  }

  private static List<String[]> report(
      HostCommandRunner host, String command, String tags, String fields) throws StorageException {
    var columns = fields.split(",", -1).length;
    var select = tags + "={\"" + TAG + "\"}";
    return run(
            host,
            command,
            "--noheadings",
            "--separator",
            SEPARATOR,
            "-o",
            fields,
            "--select",
            select)
        .stream()
        .map(line -> line.split(SEPARATOR, -1))
        .filter(cells -> cells.length == columns)
        .map(cells -> Arrays.stream(cells).map(String::strip).toArray(String[]::new))
        .filter(cells -> UUID.matcher(cells[0]).matches() && NAME.matcher(cells[1]).matches())
        .toList();
  }

  /// Removes it if it is unchanged: LVM selects by uuid and tag, and refuses open volumes.
  void remove(HostCommandRunner host) throws StorageException {
    switch (kind) {
      case POOL -> {
        requireEmptyPool(host);
        removeVolume(host);
      }
      case SNAPSHOT, VOLUME -> removeVolume(host);

      case GROUP -> {
        var select = "vg_uuid=%s && vg_tags={\"%s\"}".formatted(uuid, TAG);
        run(host, "vgremove", "-y", "--select", select);
        for (var device : devices) {
          run(host, "pvremove", "-y", device);
        }
      }
    }
  }

  private void removeVolume(HostCommandRunner host) throws StorageException {
    run(host, "lvremove", "-y", "--select", "lv_uuid=%s && lv_tags={\"%s\"}".formatted(uuid, TAG));
  }

  /// Removing a pool removes its content, so it must hold nothing foreign.
  private void requireEmptyPool(HostCommandRunner host) throws StorageException {
    var inside =
        run(host, "lvs", "--noheadings", "-o", "lv_full_name", "--select", "pool_lv_uuid=" + uuid);
    if (!inside.isEmpty()) {
      throw new StorageException.Refused(
          "cannot remove scratch pool %s: it contains %s, which no benchmark created"
              .formatted(name, String.join(", ", inside)));
    }
  }

  /// Runs an LVM command, and returns the lines of its output that are not blank.
  static List<String> run(HostCommandRunner host, String command, String... arguments)
      throws StorageException {
    var output = host.expectSuccess(HostCommand.of(LvmCommandBuilder.of(command, arguments)));
    return output.lines().map(String::strip).filter(line -> !line.isEmpty()).toList();
  }
}
