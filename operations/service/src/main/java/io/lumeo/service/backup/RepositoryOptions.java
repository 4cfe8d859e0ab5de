package io.lumeo.service.backup;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.objects.ObjectStore;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.copies.restic.RepositoryPassword;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.InvalidArgument;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// The address of a backup repository, and how to open it.
///
/// @param address a directory, `s3://BUCKET/PREFIX` or `s3:https://HOST/BUCKET/PREFIX`
/// @param passwordFile null to use `passwordCommand`, or else the `RESTIC_PASSWORD*` variables
/// @param uploadLimit in bytes per second; null for none
/// @param includeDeleted whether to read the deleted objects of a versioned bucket
public record RepositoryOptions(
    String address,
    @Nullable Path passwordFile,
    @Nullable String passwordCommand,
    @Nullable Long uploadLimit,
    boolean includeDeleted) {
  /// Opens the store, which the caller closes.
  ObjectStore openStore(LocalServiceContext context) throws StorageSystemException {
    if (address.matches("[^/:]+@[^/]+")) {
      throw new InvalidArgument(
          "'%1$s' names a backup where the repository is expected; check the order of the arguments, or write ./%1$s for a directory"
              .formatted(HumanFormat.sanitize(address)));
    }
    var environment = context.environment().environment();
    return includeDeleted
        ? ObjectStores.openIncludingDeleted(address, environment)
        : ObjectStores.open(
            address,
            environment,
            uploadLimit == null ? RateLimiter.unlimited() : RateLimiter.of(uploadLimit));
  }

  ResticRepository open(LocalServiceContext context, ObjectStore store)
      throws StorageSystemException {
    return ResticRepository.open(store, password(context), context.time());
  }

  String password(LocalServiceContext context) throws StorageSystemException {
    return RepositoryPassword.read(
        passwordFile, passwordCommand, context.environment().environment());
  }
}
