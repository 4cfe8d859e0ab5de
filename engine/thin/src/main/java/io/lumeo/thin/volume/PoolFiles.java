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

/// Where a pool lives: its metadata and data (regular files or block devices) and the catalog of
/// names beside them.
public record PoolFiles(Path metadata, Path data, Path catalog) {

  /// The files of a pool that has a directory to itself.
  public static PoolFiles in(Path directory) {
    return new PoolFiles(
        directory.resolve("pool.meta"),
        directory.resolve("pool.data"),
        directory.resolve("pool.catalog"));
  }

  /// A pool whose metadata and data lie anywhere; the catalog is put beside the metadata.
  public static PoolFiles of(Path metadata, Path data) {
    return new PoolFiles(
        metadata, data, metadata.resolveSibling(metadata.getFileName() + ".catalog"));
  }

  /// Metadata without a pool around it, for [io.lumeo.thin.repair.MetadataTools]. Its data is
  /// `/dev/null`, so it cannot be opened as a pool.
  public static PoolFiles ofMetadata(Path metadata) {
    return of(metadata, Path.of("/dev/null"));
  }

  /// The same pool with its catalog elsewhere.
  public PoolFiles withCatalog(Path elsewhere) {
    return new PoolFiles(metadata, data, elsewhere);
  }

  /// Opens `file`, which is the metadata or the data. In a pool's own directory it is opened as
  /// [TrustedDirectory] does. Files that were named one by one may be links, as `/dev/vg/lv` is.
  ///
  /// @throws StorageException.NotFound if there is none
  /// @throws StorageException.Denied if it is not trusted
  public FileDevice open(Path file, FileDevice.Access access) throws IOException {
    if (!equals(in(metadata.resolveSibling("")))) {
      return FileDevice.open(file, access);
    }
    try (var dir = TrustedDirectory.around(file)) {
      return dir.openDevice(String.valueOf(file.getFileName()), access);
    } catch (NoSuchFileException _) {
      if (file.equals(metadata) && hasLostMetadata()) {
        throw new StorageException.NotFound(
            "cannot open %s: no such file, though the pool's data is there".formatted(file),
            RemedyAction.RESTORE_POOL
                .of()
                .withInstruction("put it back, or make it from a dump with '{command}'"));
      }
      throw new StorageException.NotFound(
          "cannot open %s: no such file; check the path".formatted(file));
    } catch (AccessDeniedException _) {
      throw StorageException.Denied.to(file);
    }
  }

  /// Whether data and catalog are there, and the metadata is not.
  public boolean hasLostMetadata() {
    return Files.notExists(metadata) && Files.exists(data) && Files.exists(catalog);
  }

  /// Refuses these files for a new pool if a catalog shows that the metadata belongs to one.
  ///
  /// @throws StorageException.AlreadyExists if there is this catalog, or that of the directory
  ///   whose metadata this is
  public void requireNoCatalog() throws IOException {
    var dir = in(metadata.resolveSibling(""));
    var places = dir.metadata.equals(metadata) ? List.of(catalog, dir.catalog) : List.of(catalog);
    for (var place : places) {
      if (Files.exists(place) && Files.size(place) > 0) {
        throw new StorageException.AlreadyExists(
            "there is a catalog at %s already".formatted(place),
            RemedyAction.REPAIR_POOL
                .of()
                .withInstruction(
                    "open that pool or choose another place ('{command}' rescues a damaged one)"));
      }
    }
  }

  /// Whether the catalog would be made in a directory that is forgotten at the next start, as that
  /// of a block device is.
  public boolean isCatalogVolatile() {
    return catalog.toAbsolutePath().normalize().startsWith("/dev")
        && !catalog.toAbsolutePath().normalize().startsWith("/dev/shm");
  }
}
