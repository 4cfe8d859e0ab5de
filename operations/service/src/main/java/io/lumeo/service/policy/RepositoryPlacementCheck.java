package io.lumeo.service.policy;

import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.problem.Message;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.Inventory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;

/// Finds a repository that would be lost together with the volumes whose backups it holds.
public record RepositoryPlacementCheck(ServiceContext context) {
  /// Warns if a repository, which need not exist yet, is inside one of this machine's pools.
  ///
  /// @param system the only system to check; empty for all on this machine
  /// @return the warning, if any
  public Optional<Message> warnIfInsidePool(String address, String system) {
    if (ObjectStores.isBucket(address)) {
      return Optional.empty();
    }
    var warning =
        find(Path.of(address), system)
            .map(place ->
                Message.of(
                    "the repository %s is %s, so its backups would be lost with the pool; use another disk or machine",
                    address, place));
    warning.map(Message::text).ifPresent(context::warn);
    return warning;
  }

  private Optional<Message> find(Path directory, String name) {
    try {
      var observer = context.observer();
      for (var system :
          name.isEmpty() ? observer.defaultScope().checked() : List.of(observer.locate(name))) {
        if (isLocal(system.configured().setup().settings()) && system.hasInventory()) {
          var place = container(system.inventory(), directory, _ -> true);
          if (place.isPresent()) {
            return place;
          }
        }
      }
      return Optional.empty();
    } catch (IOException _) {
      // A repository must be usable without storage, as in a recovery. The doctor checks again.
      return Optional.empty();
    }
  }

  /// Whether a system's paths and mount points are on this machine.
  static boolean isLocal(HostSettings system) {
    return system.location().isDefault() || system.location().mountDirectory().isPresent();
  }

  /// Describes the part of a local system that contains a directory.
  ///
  /// @param isAffected selects the UUIDs of the pools whose mounted volumes count
  static Optional<Message> container(
      Inventory inventory, Path directory, Predicate<String> isAffected) throws IOException {
    var existing = directory.toAbsolutePath();
    while (!Files.exists(existing)) {
      existing = Objects.requireNonNull(existing.getParent());
    }
    var real = existing.toRealPath();
    for (var volume : inventory.volumes()) {
      var mountPoint = volume.fileSystem() == null ? null : volume.fileSystem().mountPoint();
      if (mountPoint != null
          && isAffected.test(volume.pool())
          && contains(Path.of(mountPoint), real)) {
        return Optional.of(Message.of("on the volume %s", volume.name()));
      }
    }
    for (var pool : inventory.pools()) {
      if (pool.dataFile() != null
          && contains(Path.of(pool.dataFile().path()).resolveSibling(""), real)) {
        return Optional.of(Message.of("in the pool's directory"));
      }
    }
    return Optional.empty();
  }

  private static boolean contains(Path parent, Path directory) throws IOException {
    return Files.exists(parent)
        && directory.startsWith(parent.toRealPath())
        && Files.getAttribute(parent, "unix:dev").equals(Files.getAttribute(directory, "unix:dev"));
  }
}
