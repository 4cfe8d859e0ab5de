package io.lumeo.cli.storage;

import io.lumeo.agent.SpaceCounts;
import io.lumeo.agent.SpaceCounts.Count;
import io.lumeo.cli.Printer.Column;
import io.lumeo.cli.Size;
import io.lumeo.cli.SystemOptions;
import io.lumeo.cli.storage.StorageSystems.Target;
import io.lumeo.storage.Address;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Records;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Lists and shows volumes and snapshots, with what deleting each would free.
final class VolumeListing {
  private final StorageSession session;
  private final SystemOptions options;

  /// The sizes that were put into words: thousands of volumes have few different ones.
  private final Map<Long, String> sizes = new HashMap<>();

  /// The same for ages, by their minutes.
  private final Map<Long, String> ages = new HashMap<>();

  /// When the first system was read; ages are counted up to it.
  private Instant now = Instant.MAX;

  /// How many snapshots outside the trash the addressed systems, pools or volumes have.
  private long snapshotCount;

  VolumeListing(StorageSession session, SystemOptions options) {
    this.session = session;
    this.options = options;
  }

  /// Prints the volumes or snapshots that `filter` accepts.
  void print(@Nullable Address address, boolean exact, Predicate<Volume> filter)
      throws StorageFailure, IOException {
    var rows = rows(address, exact, filter.and(volume -> !NameResolver.isTrashed(volume)));
    var printer = session.printer(options);
    if (rows.isEmpty() && snapshotCount > 0 && options.output().isForPeople()) {
      var words = new ArrayList<>(List.of("lumeo", "snapshot", "list"));
      if (address != null) {
        words.add(address.toString());
      }
      words.addAll(options.words());
      var line =
          "there are no volumes, only snapshots or copies (%d); list them with: %s"
              .formatted(snapshotCount, PlanText.command(words));
      printer.document(rows, () -> printer.line(line));
    } else {
      printer.list(
          rows,
          columns(
              Column.text("CREATED", row -> seconds(row.createdAt())),
              Column.text("TAGS", row -> String.join(",", shown(row.tags())))));
    }
  }

  void printTrash(@Nullable Address address, boolean exact) throws StorageFailure, IOException {
    var columns =
        columns(
            Column.text("UNTIL", VolumeRow::until),
            Column.text("IN THE TRASH AS", VolumeRow::name).ifWide());
    session.printer(options).list(rows(address, exact, NameResolver::isTrashed), columns);
  }

  /// The volumes that `filter` accepts: of the system, pool or volume of an address, or of all
  /// systems. The snapshots of a volume count as part of it.
  private List<VolumeRow> rows(@Nullable Address address, boolean exact, Predicate<Volume> filter)
      throws StorageFailure, IOException {
    return session.list(
        options,
        address,
        (target, outline) -> {
          var scope = within(outline, address == null ? "" : address.path());
          var names = exact ? measured(target, outline, scope.and(filter)) : outline;
          var volumes = new ArrayList<Volume>();
          for (var volume : names.inventory().volumes()) {
            if (scope.test(volume)) {
              snapshotCount += volume.isSnapshot() && !NameResolver.isTrashed(volume) ? 1 : 0;
              if (filter.test(volume)) {
                volumes.add(volume);
              }
            }
          }
          warnOfUnwritablePools(names, volumes);
          return rows(names, volumes, counts(target, names.inventory(), volumes, exact));
        });
  }

  /// The figures of a thin volume do not show that its pool accepts no more data.
  private void warnOfUnwritablePools(NameResolver names, List<Volume> listed) {
    for (var pool : names.inventory().pools()) {
      var problem = whyUnwritable(pool);
      if (problem != null && listed.stream().anyMatch(one -> one.dataPool().equals(pool.uuid()))) {
        session
            .console()
            .warn(
                "pool %s %s; 'lumeo doctor' says what to do"
                    .formatted(names.address(pool), problem));
      }
    }
  }

  private static @Nullable String whyUnwritable(Pool pool) {
    var options = pool.options();
    if (options != null && Objects.equals(options.readOnly(), true)) {
      return null; // its owner has chosen that
    }
    var full = "is full: writes that need new space wait or fail";
    return switch (pool.health().state()) {
      case OUT_OF_SPACE -> full;
      case READ_ONLY -> "is read-only: " + pool.health().reason();
      case INVALID, FAILED -> "has failed: " + pool.health().reason();
      case OK, UNKNOWN, WARNING, DEGRADED -> {
        if (!pool.isThin() || pool.usableSpace().ratio() < 1) {
          yield null;
        }
        yield pool.usable() == null ? full : "is full: new data cannot get all its replicas";
      }
    };
  }

  /// The whole inventory, if the outline does not say what a wanted thin volume holds.
  private static NameResolver measured(
      Target target, NameResolver outline, Predicate<Volume> wanted) throws StorageFailure {
    boolean isUnknown =
        outline.inventory().volumes().stream()
            .filter(
                one -> one.kind() == Volume.Kind.THIN || one.kind() == Volume.Kind.THIN_SNAPSHOT)
            .filter(wanted)
            .anyMatch(one -> one.data() == null);
    return isUnknown ? target.names(target.reader().inventory()) : outline;
  }

  /// Prints all of one volume, counted now.
  void show(Address address, StorageSession.Lookup<Volume> lookup)
      throws StorageFailure, IOException {
    Map<String, @Nullable Object> fields =
        session.read(
            options,
            address,
            (target, outline) -> {
              var names = measured(target, outline, lookup.in(outline)::equals);
              return fields(target, names, lookup.in(names));
            });
    session.printer(options).show(fields);
  }

  private Map<String, @Nullable Object> fields(Target target, NameResolver names, Volume volume)
      throws StorageFailure, IOException {
    var one = List.of(volume);
    var counts = counts(target, names.inventory(), one, false);
    try {
      counts.putAll(count(target, names.inventory(), one));
    } catch (StorageFailure failure) {
      session.console().warn("what deleting it frees was not counted: " + failure.getMessage());
    }
    var row = rows(names, one, counts).getFirst();
    var fields = new LinkedHashMap<String, @Nullable Object>(Records.fields(row));
    fields.remove("until");
    fields.put("tags", shown(row.tags()));
    var mapped = row.mappedBytes();
    var exclusive = row.exclusiveBytes();
    var details = target.reader().details(volume.uuid());
    Long shared = mapped == null || exclusive == null ? null : Math.max(0, mapped - exclusive);
    fields.put("sharedBytes", details.getOrDefault("sharedBytes", shared));
    details.forEach(fields::putIfAbsent);
    return fields;
  }

  private static Predicate<Volume> within(NameResolver names, String path) throws StorageFailure {
    if (path.isEmpty()) {
      return _ -> true;
    }
    var inventory = names.inventory();
    // A pool and one of its volumes can have the same name; the volume is the likelier meaning.
    if (names.isPool(path)
        && inventory.volumes().stream().noneMatch(one -> one.name().equals(path))) {
      var pool = names.pool(path).uuid();
      return volume ->
          volume.pool().equals(pool)
              || inventory.pool(volume.pool()).map(Pool::parent).filter(pool::equals).isPresent();
    }
    var copies = names.isVolumeOrSnapshot(path) ? List.<Volume>of() : names.copiesOf(path);
    if (!copies.isEmpty()) {
      var uuids = copies.stream().map(Volume::uuid).collect(Collectors.toSet());
      return volume -> uuids.contains(volume.uuid());
    }
    var uuid =
        names.volumeOrSnapshot(path, path.contains("@") ? "volume" : "pool or volume").uuid();
    return volume ->
        volume.uuid().equals(uuid) || (volume.isSnapshot() && uuid.equals(volume.origin()));
  }

  private Map<String, Count> counts(
      Target target, Inventory inventory, List<Volume> volumes, boolean exact)
      throws StorageFailure, IOException {
    var counts = new HashMap<String, Count>();
    for (var pool : inventory.pools()) {
      var all = inventory.volumes().stream().filter(one -> one.pool().equals(pool.uuid())).toList();
      if (sharesNothing(pool, all)) {
        all.forEach(one -> counts.put(one.uuid(), new Count(taken(one), inventory.takenAt())));
        continue;
      }
      var known = target.counts(pool.uuid());
      var wanted = volumes.stream().filter(one -> one.pool().equals(pool.uuid())).toList();
      if (exact && !wanted.isEmpty()) {
        known = known.with(count(target, inventory, wanted), inventory, pool.uuid());
        keep(target, pool, known);
      }
      counts.putAll(known.byUuid());
    }
    if (!exact) {
      counts.putAll(SpaceCounts.in(inventory));
    }
    return counts;
  }

  /// Whether each volume frees all that it takes, so that nothing has to be counted.
  private static boolean sharesNothing(Pool pool, List<Volume> volumes) {
    if (!pool.isThin()) {
      return true;
    }
    long bytes = 0;
    for (var volume : volumes) {
      if (volume.data() == null) {
        return false;
      }
      bytes += taken(volume);
    }
    return bytes == pool.data().usedBytes();
  }

  private static long taken(Volume volume) {
    var data = volume.data();
    return switch (volume.kind()) {
      case THIN, THIN_SNAPSHOT -> data == null ? 0 : data.usedBytes();
      case CLASSIC_SNAPSHOT -> data == null ? volume.sizeBytes() : data.sizeBytes();
      case THICK, OTHER -> volume.sizeBytes();
    };
  }

  private Map<String, Count> count(Target target, Inventory inventory, List<Volume> volumes)
      throws StorageFailure, IOException {
    var uuids = volumes.stream().map(Volume::uuid).collect(Collectors.toSet());
    var bytes = session.watched(options, bar -> target.reader().exclusiveBytes(uuids, bar));
    return SpaceCounts.at(bytes, inventory.takenAt());
  }

  private void keep(Target target, Pool pool, SpaceCounts counts) {
    try {
      target.keep(pool.uuid(), counts);
    } catch (StorageFailure | IOException failure) {
      session.console().warn("the counts are not kept for later lists: " + failure.getMessage());
    }
  }

  private List<VolumeRow> rows(
      NameResolver names, List<Volume> volumes, Map<String, Count> counts) {
    now = Collections.min(List.of(now, names.inventory().takenAt()));
    var trashed = new HashMap<String, Integer>();
    var snapshots = new HashMap<String, Integer>();
    for (var volume : names.inventory().volumes()) {
      if (NameResolver.isTrashed(volume)) {
        trashed.merge(formerName(names, volume), 1, Integer::sum);
      }
      if (volume.isSnapshot()) {
        snapshots.merge(volume.name(), 1, Integer::sum);
      }
    }
    var rows = new ArrayList<VolumeRow>();
    for (var volume : volumes) {
      var address = names.address(volume).toString();
      // Only the names in the trash tell two of the same former name apart.
      if (NameResolver.isTrashed(volume)
          && trashed.getOrDefault(formerName(names, volume), 0) == 1) {
        address =
            address.substring(0, address.length() - volume.name().length())
                + formerName(names, volume);
      }
      var origin = names.anyOrigin(volume).orElse(null);
      var from = origin == null ? null : ownName(origin);
      if (origin != null && origin.isSnapshot() && snapshots.getOrDefault(origin.name(), 0) > 1) {
        from = names.address(origin).path();
      }
      rows.add(row(volume, address, from, counts.get(volume.uuid())));
    }
    return rows;
  }

  private static VolumeRow row(
      Volume volume, String address, @Nullable String origin, @Nullable Count count) {
    var data = volume.data();
    return new VolumeRow(
        volume.name(),
        kind(volume),
        address,
        volume.sizeBytes(),
        data == null ? null : data.usedBytes(),
        count == null ? null : count.exclusiveBytes(),
        count == null ? null : count.countedAt(),
        origin,
        volume.createdAt(),
        List.copyOf(volume.tags()),
        volume.attributes().quotaBytes(),
        volume.attributes().externalOrigin(),
        volume.attributes().address(),
        OwnTags.trashedUntilIn(volume.tags()).orElse(null),
        volume.uuid());
  }

  private static String formerName(NameResolver names, Volume trashed) {
    return names.ownerName(trashed).map(owner -> owner + "@").orElse("") + ownName(trashed);
  }

  private static String ownName(Volume volume) {
    return OwnTags.trashedNameIn(volume.tags()).orElse(volume.name());
  }

  private List<Column<VolumeRow>> columns(Column<VolumeRow> time, Column<VolumeRow> last) {
    return List.of(
        Column.text("NAME", VolumeRow::address),
        Column.text("KIND", VolumeRow::kind),
        Column.number("SIZE", row -> size(row.sizeBytes())),
        Column.number("MAPPED", row -> size(row.mappedBytes())),
        Column.number("FREES", row -> size(row.exclusiveBytes())),
        Column.text("COUNTED", row -> age(row.countedAt())),
        Column.text("ORIGIN", VolumeRow::origin),
        time,
        last,
        Column.<VolumeRow>number("QUOTA", row -> size(row.quotaBytes())).ifWide(),
        Column.text("BEHIND IT", VolumeRow::externalOrigin).ifWide(),
        Column.text("UUID", VolumeRow::uuid).ifWide());
  }

  private String age(@Nullable Instant countedAt) {
    if (countedAt == null) {
      return "never";
    }
    if (!countedAt.isBefore(now)) {
      return "now";
    }
    long minutes = ChronoUnit.MINUTES.between(countedAt, now);
    return minutes > 0
        ? ages.computeIfAbsent(minutes, _ -> Words.duration(Duration.ofMinutes(minutes)) + " ago")
        : "<1 min ago";
  }

  private List<String> shown(List<String> tags) {
    return options.output().isForPeople() ? OwnTags.forPeople(tags) : tags;
  }

  private @Nullable String size(@Nullable Long bytes) {
    return bytes == null ? null : sizes.computeIfAbsent(bytes, Size::human);
  }

  private static @Nullable Instant seconds(@Nullable Instant at) {
    return at == null ? null : Instant.ofEpochSecond(at.getEpochSecond());
  }

  private static String kind(Volume volume) {
    if (volume.isIncompleteCopy()) {
      return "incomplete";
    }
    if (volume.tags().contains(OwnTags.DIVERGED)) {
      return "diverged";
    }
    return volume.isSnapshot() ? "snapshot" : volume.origin() == null ? "volume" : "clone";
  }
}
