package io.lumeo.service.files;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.StorageSystemHandle;
import io.lumeo.service.backup.BackupImageReader;
import io.lumeo.service.backup.SnapshotImageReader;
import io.lumeo.service.files.FileHistory.PlaceKind;
import io.lumeo.service.files.FileHistory.VersionPlace;
import io.lumeo.service.snapshot.RestorePath;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.SnapshotSelector;
import io.lumeo.storage.naming.TimeExpression;
import io.lumeo.storage.naming.Timeline;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Finds the snapshots of a volume, and its copies and backups in every place that this
/// installation has configured or used. It keeps those places open until it is closed.
final class VersionSourceFinder implements Closeable {
  private final ServiceContext context;
  private final FileHistoryScope scope;
  private final Consumer<String> skipped;
  private final Deque<Closeable> opened = new ArrayDeque<>();

  /// The snapshots on the addressed system in their true order, followed by all others.
  private final List<VersionSource> sources = new ArrayList<>();

  /// The UUIDs by which copies and backups refer to the volume; empty to go by its name.
  private final Set<String> uuids = new HashSet<>();

  private List<String> mountPoints = List.of();
  private String name;

  /// @param skipped is told of each place and snapshot that is left out
  VersionSourceFinder(ServiceContext context, FileHistoryScope scope, Consumer<String> skipped) {
    this.context = context;
    this.scope = scope;
    this.skipped = skipped;
    var path = scope.volume().path();
    name = path.substring(path.lastIndexOf('/') + 1);
  }

  /// Returns the volume's states, oldest first. Each lists the sources that have it, nearest first.
  ///
  /// @throws StorageException.NotFound if there are none
  List<List<VersionSource>> find() throws IOException {
    var system = scope.volume().system();
    if (scope.volume().path().isEmpty() || scope.volume().path().contains("@")) {
      throw new StorageException.InvalidArgument(
          "%s is not a volume; specify one, without '@'".formatted(scope.volume().quoted()));
    }
    boolean isRepository = BackupImageReader.isRepository(context, system);
    var unknown = isRepository ? Optional.<StorageException>empty() : addSnapshots();
    int ordered = sources.size();
    var places = new LinkedHashMap<String, Boolean>();
    if (isRepository) {
      addBackups(system);
    } else if (!scope.onlyHere()) {
      places.putAll(knownPlaces());
    }
    for (var other : scope.also()) {
      var place = other.replaceFirst(":$", "");
      places.put(place, BackupImageReader.isRepository(context, place));
    }
    places.forEach(this::addPlace);
    if (sources.isEmpty()) {
      throw unknown.orElseGet(() ->
          new StorageException.NotFound(
              "%s has no snapshots, copies or backups that can be searched"
                  .formatted(scope.volume().quoted())));
    }
    return since(group(ordered));
  }

  /// Where the volume is mounted, after [#find].
  List<String> mountPoints() {
    return mountPoints;
  }

  @Override
  public void close() throws IOException {
    var next = opened.poll();
    if (next != null) {
      try (var _ = this) {
        next.close();
      }
    }
  }

  /// Returns the error to report if no other place knows the name either.
  private Optional<StorageException> addSnapshots() throws IOException {
    var path = scope.volume().path();
    var system = context.open(scope.volume().system());
    var names = inventory(system);
    var snapshots = new SnapshotSelector(names, now()).snapshotsOf(path);
    for (var snapshot : Timeline.ofSnapshots(snapshots).oldestFirst()) {
      Optional.ofNullable(snapshot.origin()).ifPresent(uuids::add);
      add(system, names, scope.volume().system(), snapshot);
    }
    try {
      var volume = names.volume(path);
      name = volume.name();
      mountPoints = RestorePath.mountPoints(volume);
      uuids.addAll(List.of(volume.uuid(), VolumeBackup.historyOf(volume)));
      addCopies(system, names, scope.volume().system()); // in another pool
      return Optional.empty();
    } catch (StorageException.NotFound gone) {
      return Optional.of(gone);
    }
  }

  /// The systems and repositories that may have copies or backups, and whether each is a
  /// repository.
  private Map<String, Boolean> knownPlaces() throws IOException {
    var places = new LinkedHashMap<String, Boolean>();
    var configuration = context.findConfiguration(scope.volume().system());
    var repositories = configuration.map(Configuration::allRepositories).orElse(List.of());
    var catalog =
        new BackupCatalog(context.stateDirectory(scope.volume().system()), context::warn).read();
    configuration.stream()
        .flatMap(all -> all.policies().stream())
        .flatMap(policy -> policy.copies().stream())
        .forEach(copies -> places.put(copies.to(), false));
    var hosts = configuration.map(Configuration::hosts).orElse(List.of());
    for (var target : catalog.copyTargets()) {
      var host =
          hosts.stream()
              .filter(it ->
                  it.name().equals(target)
                      || it.location().selectingDirectory().equals(Optional.of(Path.of(target))))
              .findFirst();
      if (host.isPresent() || scope.repository().allowsAddress()) {
        places.put(host.map(HostSettings::name).orElse(target), false);
      }
    }
    repositories.forEach(repository -> places.put(repository.name(), true));
    for (var last : catalog.lastBackups()) {
      if (scope.repository().allowsAddress()
          && (uuids.isEmpty() || uuids.contains(last.volume()))
          && repositories.stream().noneMatch(it -> it.address().equals(last.address()))) {
        places.put(last.address(), true);
      }
    }
    return places;
  }

  private void addPlace(String place, boolean isRepository) {
    try {
      if (isRepository) {
        addBackups(place);
      } else {
        var system = context.open(place);
        addCopies(system, inventory(system), place);
      }
    } catch (IOException e) {
      skipped.accept("%s: %s".formatted(place, e.getMessage()));
    }
  }

  private VolumeNameResolver inventory(StorageSystemHandle handle) throws IOException {
    var system = handle.host().system();
    opened.push(system.keepOpen());
    return handle.resolverFactory().apply(InventoryScope.ALL.probingContent().lookUp(system));
  }

  private void addCopies(StorageSystemHandle system, VolumeNameResolver names, String place) {
    var known = sources.stream().map(source -> source.place().id()).collect(Collectors.toSet());
    var copies =
        uuids.isEmpty()
            ? names.copiesOf(name).stream()
            : names.inventory().volumes().stream()
                .filter(it -> VolumeTags.copySourceIn(it.tags()).isPresent())
                .filter(it -> uuids.contains(it.origin()));
    var added =
        copies.filter(copy -> SnapshotSelector.isReadable(copy) && !known.contains(copy.uuid()));
    for (var copy : Timeline.ofSnapshots(added.toList()).oldestFirst()) {
      add(system, names, place, copy);
    }
  }

  private void add(
      StorageSystemHandle system, VolumeNameResolver names, String place, Volume snapshot) {
    var original = VolumeTags.copySourceIn(snapshot.tags());
    var found =
        new VersionPlace(
            original.isPresent() ? PlaceKind.COPY : PlaceKind.SNAPSHOT,
            place,
            names.address(snapshot).path(),
            snapshot.uuid(),
            Objects.requireNonNull(snapshot.createdAt()));
    if (snapshot.tags().contains(VolumeTags.SALVAGED)) {
      skipped.accept("%s was salvaged from damaged data".formatted(found.address()));
    } else {
      sources.add(
          new VersionSource.Snapshot(
              found,
              original.orElse(snapshot.uuid()),
              VersionSource.Moment.of(snapshot),
              new SnapshotImageReader(system.host(), snapshot, found.address().toString())));
    }
  }

  private void addBackups(String repository) throws IOException {
    var reader = new BackupImageReader(context, scope.repository(repository));
    opened.push(reader::close);
    var listing = reader.list();
    listing.unreadable().values().forEach(error -> skipped.accept(repository + ": " + error));
    for (var backup : listing.backups()) {
      if (uuids.isEmpty()
          ? backup.volume().equals(name)
          : uuids.contains(backup.history()) || uuids.contains(backup.volumeUuid())) {
        var place =
            new VersionPlace(
                PlaceKind.BACKUP, repository, backup.name(), backup.shortId(), backup.takenAt());
        backup
            .defect()
            .ifPresentOrElse(
                defect -> skipped.accept(place.address() + " " + defect),
                () -> sources.add(new VersionSource.Backup(place, backup, reader)));
      }
    }
  }

  /// Their moments place the others among the first sources.
  ///
  /// @param ordered the number of sources whose order is known
  private List<List<VersionSource>> group(int ordered) {
    var byContent = new HashMap<String, List<VersionSource>>();
    var states = new ArrayList<List<VersionSource>>();
    for (int i = 0; i < sources.size(); i++) {
      var source = sources.get(i);
      var state = byContent.computeIfAbsent(source.content(), _ -> new ArrayList<>());
      state.add(source);
      if (state.size() == 1) {
        int at = states.size();
        while (at > 0
            && (i >= ordered || source.place().kind() != PlaceKind.SNAPSHOT)
            && states.get(at - 1).getFirst().moment().isAfter(source.moment())) {
          at--;
        }
        states.add(at, state);
      }
    }
    return states;
  }

  private List<List<VersionSource>> since(List<List<VersionSource>> states)
      throws StorageException {
    if (scope.since() == null) {
      return states;
    }
    var end = TimeExpression.end(scope.since(), now());
    int before = (int) states.stream().takeWhile(state -> takenAt(state).isBefore(end)).count();
    return states.subList(Math.max(0, before - 1), states.size());
  }

  private static Instant takenAt(List<VersionSource> state) {
    return state.getFirst().place().takenAt();
  }

  private ZonedDateTime now() {
    return context.now().atZone(ZoneId.systemDefault());
  }
}
