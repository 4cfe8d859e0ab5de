package io.lumeo.thin.volume;

import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/// The paths of a pool's metadata and data (regular files or block devices), and of its catalog.
public record PoolFiles(Path metadata, Path data, Path catalog) {

  /// Returns the standard files of a pool in its own directory.
  public static PoolFiles in(Path directory) {
    return new PoolFiles(
        directory.resolve("pool.meta"),
        directory.resolve("pool.data"),
        directory.resolve("pool.catalog"));
  }

  /// Returns the files of a pool with arbitrary metadata and data paths. The catalog is next to the
  /// metadata.
  public static PoolFiles of(Path metadata, Path data) {
    return new PoolFiles(
        metadata, data, metadata.resolveSibling(metadata.getFileName() + ".catalog"));
  }

  /// Returns the files for standalone metadata, for [io.lumeo.thin.repair.OfflineMetadataTools].
  /// The data path is `/dev/null`, so they cannot be opened as a pool.
  public static PoolFiles ofMetadata(Path metadata) {
    return of(metadata, Path.of("/dev/null"));
  }

  /// Returns a copy with a different catalog path.
  public PoolFiles withCatalog(Path elsewhere) {
    return new PoolFiles(metadata, data, elsewhere);
  }

  /// The file of the [disk errors][io.lumeo.thin.disk.DiskErrorLog], which exists only if there are
  /// any.
  public Path errorLog() {
    return catalog.resolveSibling(catalog.getFileName() + ".errors");
  }

  /// The file of the [checksums][io.lumeo.thin.checksum.ChecksumFile] of the data.
  public Path checksums() {
    return catalog.resolveSibling(catalog.getFileName() + ".checksums");
  }

  /// The file of the [mapping log][io.lumeo.thin.log.MappingLogStore], which the first mount or
  /// guest creates.
  public Path mappingLog() {
    return catalog.resolveSibling(catalog.getFileName() + ".redo");
  }

  /// The file in which a server counts the generations of the pool, to recognize an older copy.
  public Path generations() {
    return catalog.resolveSibling(catalog.getFileName() + ".generations");
  }

  /// Opens the metadata or data file. In a pool's own directory it applies the checks of
  /// [TrustedDirectory]. Explicitly named files may be symbolic links, such as `/dev/vg/lv`.
  ///
  /// @throws StorageException.NotFound if the file does not exist
  /// @throws StorageException.Denied if it is not trusted
  public FileDevice open(Path file, FileDevice.AccessMode access) throws IOException {
    if (!equals(in(metadata.resolveSibling("")))) {
      return FileDevice.open(file, access);
    }
    try (var dir = TrustedDirectory.openParentOf(file)) {
      return dir.openDevice(String.valueOf(file.getFileName()), access);
    } catch (NoSuchFileException _) {
      if (file.equals(metadata)
          && PoolMoveRecord.settle(metadata.toAbsolutePath().resolveSibling(""))) {
        return open(file, access);
      }
      if (file.equals(metadata) && hasLostMetadata()) {
        throw new StorageException.NotFound(
            "cannot open %s: no such file, although the pool's data file exists".formatted(file),
            RemedyAction.RESTORE_POOL
                .of()
                .withInstruction("put the file back, or restore it from a dump with '{command}'"));
      }
      throw new StorageException.NotFound(
          "cannot open %s: no such file; check the path".formatted(file));
    } catch (AccessDeniedException _) {
      throw StorageException.Denied.forPath(file);
    }
  }

  /// Returns whether the data and catalog exist but the metadata does not.
  public boolean hasLostMetadata() {
    return Files.notExists(metadata) && Files.exists(data) && Files.exists(catalog);
  }

  /// Checks that no catalog claims the metadata for an existing pool.
  ///
  /// @throws StorageException.AlreadyExists if this catalog, or that of the metadata's pool
  ///   directory, exists
  public void requireNoCatalog() throws IOException {
    var dir = in(metadata.resolveSibling(""));
    var candidates =
        dir.metadata.equals(metadata) ? List.of(catalog, dir.catalog) : List.of(catalog);
    for (var candidate : candidates) {
      if (Files.exists(candidate) && Files.size(candidate) > 0) {
        throw new StorageException.AlreadyExists(
            "catalog %s already exists".formatted(candidate),
            RemedyAction.REPAIR_POOL
                .of()
                .withInstruction(
                    "open that pool or choose another location ('{command}' repairs a"
                        + " damaged pool)"));
      }
    }
  }

  /// Returns whether the catalog would be created under `/dev`, next to a block device, and thus
  /// lost at reboot.
  public boolean isCatalogVolatile() {
    return catalog.toAbsolutePath().normalize().startsWith("/dev")
        && !catalog.toAbsolutePath().normalize().startsWith("/dev/shm");
  }
}
