package io.lumeo.cli.pools;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ConfigurationOptions;
import io.lumeo.cli.PoolLocation;
import io.lumeo.cli.storage.StorageSession;
import io.lumeo.service.mount.GatewayFolder;
import io.lumeo.storage.Address;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The address that `volume mount` and `volume umount` take, resolved to a folder and a name.
final class MountAddress {
  private final StorageSession storage;

  @Parameters(
      index = "0",
      paramLabel = "NAME",
      description =
          "The volume or snapshot: [SYSTEM:]VOLUME[@SNAPSHOT]. SYSTEM is a folder, or a configured pool or cluster.")
  private Address address = StorageSession.DEFAULT;

  @Option(names = "--config", paramLabel = "FILE", description = ConfigurationOptions.FILE)
  private @Nullable Path configuration;

  MountAddress(StorageSession storage) {
    this.storage = storage;
  }

  /// Takes the folder of its SYSTEM as if it stood behind `--dir`.
  void giveFolderTo(PoolLocation location) throws StorageFailure, IOException {
    if (!location.isDirectory()) {
      throw noFolder();
    }
    if (!address.system().isEmpty()) {
      location.takeDirectory(folder(location).orElseThrow(MountAddress::noFolder));
    }
  }

  private Optional<Path> folder(PoolLocation location) throws StorageFailure, IOException {
    var named = Address.folderOf(address.system());
    return named.isPresent()
        ? named
        : storage.folderOf(location.systemOptions(configuration), address);
  }

  private static StorageException noFolder() {
    return new StorageException.Unsupported(
        "only a folder can be mounted from; name that of a pool, a cluster or a gateway as the SYSTEM of the address, or with --dir");
  }

  /// The volume or snapshot, as the system in `folder` knows it.
  Volume find(Path folder) throws StorageFailure, IOException {
    return storage.find(new Address(Address.systemOf(folder), address.path()));
  }

  /// The name that it is recorded under. A plain name is not looked up: a gateway's folder has no
  /// credentials, and what is mounted must come off when its server has died, too.
  String ownName(Path folder) throws StorageFailure, IOException {
    return lookUp(folder).map(Volume::storedName).orElse(address.path());
  }

  /// Empty for a plain name.
  Optional<Volume> lookUp(Path folder) throws StorageFailure, IOException {
    var path = address.path();
    if (!path.contains("@") && !path.contains("/")) {
      return Optional.empty();
    }
    var gateway = GatewayFolder.at(folder);
    if (gateway.isPresent() && !gateway.get().hasCredentials()) {
      throw new StorageException.InvalidArgument(
          "'%s' cannot be looked up, as %s has no administrator's credentials of yours; give the own name of the volume or snapshot, without '@' or '/'"
              .formatted(path, folder));
    }
    return Optional.of(find(folder));
  }
}
