package io.lumeo.service.audit;

import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditQuery;
import io.lumeo.service.audit.AuditService.AuditRow;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Maps the UUIDs in audit records to names and back. The names come from the records, not from an
/// inventory, so they are available for deleted volumes and unreachable hosts.
public final class AuditNameResolver {
  /// The number of recent records that are searched for the UUIDs of a name.
  private static final int SEARCH_LIMIT = 1000;

  private final Map<String, String> byUuid = new HashMap<>();

  /// @param lines the latest first; the latest name of an object wins
  AuditNameResolver(List<AuditRow> lines) {
    lines.forEach(line -> names(line).forEach(byUuid::putIfAbsent));
  }

  /// Formats the first target of a record and the number of others. A UUID next to a path denotes
  /// the same object. For a new volume, shows the volume instead of its pool. A snapshot is shown
  /// with its volume.
  public @Nullable String object(AuditRow line) {
    var paths = line.targets().stream().filter(target -> target.contains("/")).toList();
    var objects = paths.isEmpty() ? line.targets() : paths;
    if (objects.isEmpty()) {
      return null;
    }
    if (line.verb().equals("volume.create") && objects.size() == 2) {
      return name(objects.getLast());
    }
    if (line.verb().equals("snapshot.create")
        && objects.size() == 2
        && line.after().containsKey("name")) {
      return name(objects.getFirst()) + "@" + name(objects.getLast());
    }
    var volume = line.before().get(AuditEntry.ORIGIN_NAME);
    var first = (volume == null ? "" : volume + "@") + name(objects.getFirst());
    return objects.size() == 1 ? first : "%s (+%d)".formatted(first, objects.size() - 1);
  }

  private String name(String target) {
    return byUuid.getOrDefault(target, target);
  }

  /// The query for the records in which a field `name` or `newName` has this value.
  static AuditQuery queryByName(String name) {
    return latest(SEARCH_LIMIT, Optional.empty(), Optional.of("name\":\"%s\"".formatted(name)));
  }

  /// The query for the latest record that has exactly this target.
  static AuditQuery queryByTarget(String target) {
    return latest(1, Optional.of(target), Optional.empty());
  }

  private static AuditQuery latest(int limit, Optional<String> target, Optional<String> text) {
    return new AuditQuery(
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        target,
        Optional.empty(),
        OptionalLong.empty(),
        text,
        limit);
  }

  /// The uuids of all objects that have this name in one of the records.
  static Stream<String> uuids(String name, List<AuditRow> lines) {
    return lines.stream()
        .flatMap(line -> names(line).entrySet().stream())
        .filter(named -> named.getValue().equals(name))
        .map(Map.Entry::getKey)
        .distinct();
  }

  /// The UUIDs of the snapshots that were taken of a volume that never has this name in the
  /// records.
  static Set<String> snapshotsOfOtherVolumes(String volume, List<AuditRow> lines) {
    var origins = uuids(volume, lines).toList();
    return lines.stream()
        .filter(line -> line.verb().equals("snapshot.create") && line.targets().size() == 2)
        .filter(line -> !origins.contains(line.targets().getFirst()))
        .map(line -> line.targets().getLast())
        .collect(Collectors.toSet());
  }

  /// The fields describe the first target; a created object is the second target.
  private static Map<String, String> names(AuditRow line) {
    var names = new HashMap<String, String>();
    var first = line.after().getOrDefault("newName", line.before().get("name"));
    if (first != null && !line.targets().isEmpty()) {
      names.put(line.targets().getFirst(), first);
    }
    var created = line.after().get("name");
    var isCreation = line.verb().endsWith(".create") || line.verb().endsWith(".clone");
    if (created != null && isCreation && line.targets().size() == 2) {
      names.put(line.targets().getLast(), created);
    }
    return names;
  }
}
