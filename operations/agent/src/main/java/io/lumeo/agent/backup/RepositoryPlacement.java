package io.lumeo.agent.backup;

import io.lumeo.agent.ManagedHost;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.problem.Message;
import io.lumeo.storage.Inventory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;

/// Finds the pool or volume that contains a repository's directory.
public final class RepositoryPlacement {
  private RepositoryPlacement() {}

  /// Checks that a repository, which need not exist yet, would survive the loss of a pool.
  ///
  /// @param pool its UUID
  /// @throws StorageException.Refused if it is in the pool's directory, or on one of its volumes
  public static void requireOutside(ManagedHost host, String pool, String address)
      throws StorageException {
    if (ObjectStores.isRemote(address) || !isLocal(host.settings())) {
      return;
    }
    var inventory = host.system().inventory();
    Optional<Message> place;
    try {
      place = container(inventory, Path.of(address), pool::equals);
    } catch (IOException e) {
      throw StorageException.withContext("examine " + address, e);
    }
    if (place.isPresent()) {
      throw new StorageException.Refused(describe(address, place.get()));
    }
  }

  /// Says what is wrong with a repository in a [#container].
  public static Message describe(String address, Message place) {
    return Message.of(
        "the repository %s is %s, so its backups would be lost with the pool; use another disk or machine",
        address, place);
  }

  /// Whether a system's paths and mount points are on this machine.
  public static boolean isLocal(HostSettings system) {
    return system.location().isDefault() || system.location().mountDirectory().isPresent();
  }

  /// Describes the part of a local system that contains a directory.
  ///
  /// @param isAffected selects the UUIDs of the pools that count
  public static Optional<Message> container(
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
          && isAffected.test(pool.uuid())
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
