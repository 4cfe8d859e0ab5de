package io.lumeo.thin.volume;

import io.lumeo.block.TrustedDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/// Keeps the [OriginChecksums] of files beside the catalog, by the digest of their content, so that
/// an open need not read the whole origin. Losing them costs only that read, so no failure is
/// thrown. Thread-safe.
final class OriginChecksumStore {
  private static final System.Logger LOG = System.getLogger(OriginChecksumStore.class.getName());

  /// Enough for an origin of 64 TiB.
  private static final int MAX_BYTES = (256 << 20) + Integer.BYTES;

  private final Supplier<Path> catalog;

  /// @param catalog returns the catalog's path, which a move of the pool changes
  OriginChecksumStore(Supplier<Path> catalog) {
    this.catalog = catalog;
  }

  Optional<OriginChecksums> load(String digest, long sizeBytes) {
    var file = catalog.get();
    try (var dir = TrustedDirectory.openParentOf(file)) {
      return OriginChecksums.decode(dir.read(prefix(file) + digest, MAX_BYTES), digest, sizeBytes);
    } catch (IOException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot read the checksums of an external origin", e);
      return Optional.empty();
    }
  }

  synchronized void save(String digest, OriginChecksums checksums) {
    var file = catalog.get();
    try {
      CatalogFiles.replaceFile(file.resolveSibling(prefix(file) + digest), checksums.encode(digest))
          .close();
    } catch (IOException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot store the checksums of an external origin", e);
    }
  }

  /// Deletes the checksums of all other content.
  void retain(Set<String> digests) {
    var file = catalog.get();
    var prefix = prefix(file);
    try (var dir = TrustedDirectory.openParentOf(file)) {
      for (var name : dir.list()) {
        if (name.startsWith(prefix) && !digests.contains(name.substring(prefix.length()))) {
          dir.delete(name);
        }
      }
    } catch (IOException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot delete the checksums of an external origin", e);
    }
  }

  private static String prefix(Path catalog) {
    return catalog.getFileName() + ".origin-";
  }
}
