package io.lumeo.service.local;

import io.lumeo.block.StorageException;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.io.IOException;

/// Decides what an address with the SYSTEM `local` means beside a pool's directory. The pool's REST
/// API has that name for the pool, and commands have it for this host's LVM.
///
/// An address that starts with `pool` means the pool if LVM has nothing of that name, or if only
/// the pool has its volume. If both have that, it is refused, so that repeating a deletion cannot
/// reach the other one.
public record LocalAddressService(LocalServiceContext context) {
  private static final String LOCAL = "local";

  /// The name of the pool in any pool's directory.
  private static final String POOL = "pool";

  /// Returns the address with the pool's directory as its SYSTEM if it means that pool, and
  /// otherwise unchanged. Reads no system for an address that cannot mean the pool.
  ///
  /// @param isDestructive whether the command may lose data, and so must not act without knowing
  ///   what LVM has
  /// @throws StorageException.Refused if it names something in both
  public StorageAddress resolve(StorageAddress address, boolean isDestructive) throws IOException {
    var path = address.path();
    if (!address.system().equals(LOCAL) || !(path.equals(POOL) || path.startsWith(POOL + "/"))) {
      return address;
    }
    var directory = context.locator().poolBesideLocal();
    if (directory.isEmpty()) {
      return address;
    }
    var inPool = new StorageAddress(StorageAddress.systemOf(directory.get()), path);
    VolumeNameResolver lvm;
    try {
      lvm = namesIn(LOCAL);
    } catch (StorageException.Denied denied) {
      if (context.selector().sudo()) {
        throw denied;
      }
      if (isDestructive) {
        throw new StorageException.Refused(
            "%s may be in LVM, which cannot be read; specify %s for the pool, or add --sudo"
                .formatted(address, inPool.quoted()));
      }
      return inPool;
    }
    if (!lvm.isPool(POOL)) {
      return inPool;
    }
    if (!path.equals(POOL) && !hasVolume(namesIn(inPool.system()), path)) {
      return address;
    }
    if (path.equals(POOL) || hasVolume(lvm, path)) {
      throw new StorageException.Refused(
          "%s is ambiguous; specify %s for the pool, or %s with --system local for LVM"
              .formatted(address, inPool.quoted(), path));
    }
    return inPool;
  }

  private VolumeNameResolver namesIn(String system) throws IOException {
    return new VolumeNameResolver(context.locator().locate(system).reader().basicInventory());
  }

  private static boolean hasVolume(VolumeNameResolver names, String path) {
    return names.isVolumeOrSnapshot(path)
        || names.isVolumeOrSnapshot(path.split("@", 2)[0])
        || names.isInTrash(path);
  }
}
