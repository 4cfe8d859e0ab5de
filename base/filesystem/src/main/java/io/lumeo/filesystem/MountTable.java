package io.lumeo.filesystem;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.commands.HostCommand;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The mounts of one mount namespace: of this host from `mountinfo`, or of any host from `findmnt`.
/// Immutable.
public final class MountTable {
  private static final Pattern OCTAL = Pattern.compile("\\\\([0-7]{3})");
  private static final Path PROC = Path.of("/proc");
  private static final Duration DEADLINE = Duration.ofSeconds(20);

  /// findmnt(8): a type with `no` in front leaves that type out.
  private static final String LOCAL_TYPES =
      "noautofs,nonfs,nonfs4,nocifs,nosmb3,nosmbfs,noceph,noglusterfs,nolustre,noafs,no9p,"
          + "nofuse,nofuse.sshfs,nofuse.lumeo,nofuse.glusterfs,noproc,nosysfs,nocgroup,nocgroup2,nodebugfs,"
          + "notracefs,nodevpts";

  /// Lists the mounts with their usage. It leaves out network file systems, because it would hang
  /// on a dead server.
  public static final HostCommand COMMAND =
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

  private final List<MountEntry> mounts;

  /// Mounts hidden by a later mount on the same path.
  private final Set<MountEntry> shadowed;

  private final Map<String, List<MountEntry>> byDevice;
  private final Map<String, List<MountEntry>> bySource;

  private MountTable(List<MountEntry> mounts) {
    this.mounts = mounts;
    this.shadowed = shadowed(mounts);
    this.byDevice = mounts.stream().collect(Collectors.groupingBy(MountEntry::device));
    // Any user can give a FUSE or tmpfs mount the path of a device as its source.
    this.bySource =
        mounts.stream()
            .filter(mount -> !mount.device().startsWith("0:") || mount.type().equals("btrfs"))
            .collect(Collectors.groupingBy(mount -> withoutRoot(mount.source())));
  }

  /// Reads the mounts of this process, without accessing any of them.
  public static MountTable read() throws IOException {
    return read(PROC.resolve("self"));
  }

  private static MountTable read(Path process) throws IOException {
    return parseMountInfo(new String(Files.readAllBytes(process.resolve("mountinfo")), UTF_8));
  }

  /// Reads the tables of the other mount namespaces that the caller may inspect, such as those of
  /// containers.
  ///
  /// @return each table by its root directory, `/proc/PID/root`
  public static Map<Path, MountTable> readOtherNamespaces() throws IOException {
    var tables = new LinkedHashMap<Path, MountTable>();
    var seen = new HashSet<>(Set.of(Files.readSymbolicLink(PROC.resolve("self/ns/mnt"))));
    try (var processes = Files.newDirectoryStream(PROC, "[0-9]*")) {
      for (var process : processes) {
        try {
          var namespace = Files.readSymbolicLink(process.resolve("ns/mnt"));
          if (!seen.contains(namespace)) {
            tables.put(process.resolve("root"), read(process));
            seen.add(namespace);
          }
        } catch (IOException _) {
          // The process has exited, or belongs to another user.
        }
      }
    }
    return tables;
  }

  /// Parses lines of `id parent major:minor root target options… - type source options`; see
  /// proc(5).
  static MountTable parseMountInfo(String text) {
    var entries = new ArrayList<MountEntry>();
    for (var line : text.lines().toList()) {
      var fields = List.of(line.split(" "));
      int separator = fields.indexOf("-");
      if (separator > 5 && fields.size() > separator + 3) {
        var options =
            new ArrayList<>(List.of((fields.get(5) + "," + fields.get(separator + 3)).split(",")));
        options.addAll(fields.subList(6, separator));
        entries.add(
            new MountEntry(
                unescape(fields.get(4)),
                unescape(fields.get(separator + 2)),
                fields.get(2),
                fields.get(separator + 1),
                options,
                null,
                null));
      }
    }
    return new MountTable(entries);
  }

  /// `mountinfo` and `fstab` write a space as `\040`.
  static String unescape(String field) {
    return OCTAL
        .matcher(field)
        .replaceAll(code ->
            Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1), 8))));
  }

  /// Parses the output of [#COMMAND], which is empty if nothing is mounted.
  ///
  /// @throws InvalidJsonException if it is malformed
  public static MountTable parse(String text) throws InvalidJsonException {
    return new MountTable(
        text.isBlank()
            ? List.of()
            : flatten(Json.readOutput("findmnt", text), "filesystems").toList());
  }

  /// The topmost mount at a canonical path. An automount trigger does not count.
  public Optional<MountEntry> at(String target) {
    return mounts.reversed().stream()
        .filter(mount -> mount.target().equals(target) && !mount.type().equals("autofs"))
        .findFirst();
  }

  /// Whether an automounter serves a canonical path.
  public boolean hasAutomountAt(String target) {
    return mounts.stream().anyMatch(it -> it.target().equals(target) && it.type().equals("autofs"));
  }

  /// The oldest mount of a block device that no other mount hides. Later ones may be bind mounts of
  /// a subdirectory.
  ///
  /// @throws IOException if the device does not exist
  public Optional<MountEntry> oldestOf(Path device) throws IOException {
    return mounts.stream()
        .filter(of(device)::contains)
        .filter(mount -> at(mount.target()).equals(Optional.of(mount)))
        .findFirst();
  }

  /// The mount that has the file at a canonical path.
  public Optional<MountEntry> containing(String path) {
    return mounts.reversed().stream()
        .filter(mount -> mount.target().equals("/") || path.startsWith(mount.target() + "/"))
        .max(Comparator.comparingInt(mount -> mount.target().length()));
  }

  /// The mounts of a block device of this host, ordered as in [#of(String, List)].
  ///
  /// @throws IOException if the device does not exist
  public List<MountEntry> of(Path device) throws IOException {
    var disk = SysfsBlockDevice.of(device);
    return of(
        disk.number(),
        Stream.concat(Stream.of(device.toString()), disk.mapperPath().stream()).toList());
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
  public List<MountEntry> of(String device, List<String> paths) {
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
