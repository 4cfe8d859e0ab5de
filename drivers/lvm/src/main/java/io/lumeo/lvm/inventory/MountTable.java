package io.lumeo.lvm.inventory;

import io.lumeo.commands.HostCommand;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.storage.StorageSystemException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A host's mount table, from `findmnt`. Network file systems are left out: it queries each one's
/// usage, and would hang on a dead server.
final class MountTable {
  private static final Duration DEADLINE = Duration.ofSeconds(20);

  /// findmnt(8): a type with `no` in front leaves that type out.
  private static final String LOCAL_TYPES =
      "noautofs,nonfs,nonfs4,nocifs,nosmb3,nosmbfs,noceph,noglusterfs,nolustre,noafs,no9p,"
          + "nofuse,nofuse.sshfs,nofuse.glusterfs,noproc,nosysfs,nocgroup,nocgroup2,nodebugfs,"
          + "notracefs,nodevpts";

  static final HostCommand COMMAND =
      HostCommand.of(
              "findmnt",
              "--json",
              "--bytes",
              "--list",
              "--types",
              LOCAL_TYPES,
              "--output",
              "TARGET,SOURCE,MAJ:MIN,FSTYPE,OPTIONS,USED,AVAIL")
          .withTimeout(DEADLINE);

  /// Mounts hidden by a later mount on the same path.
  private final Set<MountEntry> shadowed;

  private final Map<String, List<MountEntry>> byDevice;
  private final Map<String, List<MountEntry>> bySource;

  private MountTable(List<MountEntry> mounts) {
    this.shadowed = shadowed(mounts);
    this.byDevice = mounts.stream().collect(Collectors.groupingBy(MountEntry::device));
    this.bySource =
        mounts.stream().collect(Collectors.groupingBy(mount -> withoutRoot(mount.source())));
  }

  static MountTable read(HostCommandRunner host) throws StorageSystemException {
    var result = host.run(COMMAND);
    if (result.exitCode() == 1 && result.stdout().isBlank()) {
      return new MountTable(List.of());
    }
    if (!result.succeeded()) {
      throw host.toFailure(COMMAND, result);
    }
    try {
      return parse(result.stdout());
    } catch (InvalidJsonException e) {
      throw new StorageSystemException.CommandFailed(
          "%s (on %s)".formatted(e.getMessage(), host.host()), e);
    }
  }

  static MountTable parse(String text) throws InvalidJsonException {
    return new MountTable(flatten(Json.readOutput("findmnt", text), "filesystems").toList());
  }

  /// The mounts of an array, each after its children in case the list is a tree after all.
  private static Stream<MountEntry> flatten(@Nullable Object tree, String field) {
    return Json.at(tree, field) instanceof List<?> nodes
        ? nodes.stream()
            .flatMap(node -> Stream.concat(flatten(node, "children"), Stream.of(mount(node))))
        : Stream.empty();
  }

  private static MountEntry mount(Object node) {
    return new MountEntry(
        text(node, "target"),
        text(node, "source"),
        text(node, "maj:min"),
        text(node, "fstype"),
        List.of(text(node, "options").split(",")),
        number(text(node, "used")),
        number(text(node, "avail")));
  }

  private static String text(Object node, String field) {
    return Objects.toString(Json.at(node, field), "");
  }

  private static @Nullable Long number(String text) {
    return text.matches("\\d{1,18}") ? Long.valueOf(text) : null;
  }

  private static Set<MountEntry> shadowed(List<MountEntry> mounts) {
    var shadowed = new HashSet<MountEntry>();
    var later = new HashSet<String>();
    for (var mount : mounts.reversed()) {
      if (!later.add(mount.target())) {
        shadowed.add(mount);
      }
    }
    return shadowed;
  }

  /// Returns the mounts of a device, reachable and shortest paths first. Matches by device number,
  /// or by path for file systems with their own numbers (btrfs).
  List<MountEntry> of(String device, List<String> paths) {
    var found = new LinkedHashSet<>(byDevice.getOrDefault(device, List.of()));
    paths.forEach(path -> found.addAll(bySource.getOrDefault(path, List.of())));
    return found.stream()
        .sorted(
            Comparator.comparing((MountEntry mount) -> shadowed.contains(mount))
                .thenComparingInt(mount -> mount.target().length())
                .thenComparing(MountEntry::target))
        .toList();
  }

  /// Strips the suffix that `findmnt` adds for a bind mount or subvolume: `/dev/vg/data[/part]`.
  private static String withoutRoot(String source) {
    int bracket = source.indexOf('[');
    return bracket < 0 ? source : source.substring(0, bracket);
  }
}
