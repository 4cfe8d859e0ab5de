package io.lumeo.service.policy;

import io.lumeo.agent.backup.RepositoryPlacement;
import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.block.StorageException;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.problem.Message;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Checks a new repository against the pools of this machine, before any backup is due.
public record RepositoryPlacementCheck(ServiceContext context) {
  /// Checks a repository, which need not exist yet.
  ///
  /// @param protectedPools returns the UUIDs of those pools of a system that will be backed up
  ///   there
  /// @return a warning if it is inside another pool
  /// @throws StorageException.Refused if it is inside one of them
  public Optional<Message> check(String address, Function<Inventory, Set<String>> protectedPools)
      throws StorageException.Refused {
    if (ObjectStores.isRemote(address)) {
      return Optional.empty();
    }
    try {
      for (var system : context.observer().defaultScope().checked()) {
        if (RepositoryPlacement.isLocal(system.configured().setup().settings())
            && system.hasInventory()) {
          var inventory = system.inventory();
          var place = RepositoryPlacement.container(inventory, Path.of(address), _ -> true);
          if (place.isPresent()) {
            var message = RepositoryPlacement.describe(address, place.get());
            if (RepositoryPlacement.container(
                    inventory, Path.of(address), protectedPools.apply(inventory)::contains)
                .isPresent()) {
              throw new StorageException.Refused(message);
            }
            context.warn(message.text());
            return Optional.of(message);
          }
        }
      }
    } catch (StorageException.Refused inside) {
      throw inside;
    } catch (IOException _) {
      // A repository must be usable without storage, as in a recovery. Each backup checks again.
    }
    return Optional.empty();
  }

  /// Checks a repository that no policy uses yet. It is taken to be for the pool that contains it,
  /// unless it exists already, or the configuration has other systems.
  public Optional<Message> check(RepositorySession session) throws IOException {
    boolean isForOnlySystem =
        !ResticRepository.exists(session.store())
            && context.findConfiguration("").filter(all -> all.hosts().size() > 1).isEmpty();
    return check(
        session.address(),
        inventory -> {
          var pools =
              inventory.pools().stream()
                  .filter(Pool::isThin)
                  .map(Pool::uuid)
                  .collect(Collectors.toSet());
          return isForOnlySystem && pools.size() == 1 ? pools : Set.of();
        });
  }
}
