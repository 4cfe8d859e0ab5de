package io.lumeo.service.environment;

import io.lumeo.block.StorageException;
import io.lumeo.thin.volume.PoolFiles;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The files or block devices of a pool outside a directory. Each is null if it was not given.
public record PoolPaths(@Nullable Path metadata, @Nullable Path data, @Nullable Path catalog) {
  public static final PoolPaths NONE = new PoolPaths(null, null, null);

  /// Whether any path is set.
  public boolean isSpecified() {
    return metadata != null || data != null || catalog != null;
  }

  /// The options that name these paths in a command, with a placeholder for a missing data file.
  List<String> arguments() {
    var arguments = new ArrayList<String>();
    if (metadata != null) {
      arguments.addAll(List.of("--meta", metadata.toString()));
    }
    if (isSpecified()) {
      arguments.addAll(List.of("--data", data == null ? "FILE" : data.toString()));
    }
    if (catalog != null) {
      arguments.addAll(List.of("--catalog", catalog.toString()));
    }
    return arguments;
  }

  /// Returns the files of the pool that these paths name.
  ///
  /// @throws StorageException.InvalidArgument if one is missing
  public PoolFiles files() throws StorageException {
    if (metadata == null || data == null) {
      throw new StorageException.InvalidArgument("--meta and --data must be specified together");
    }
    var files = PoolFiles.of(metadata, data);
    if (catalog != null) {
      return files.withCatalog(catalog);
    }
    if (files.isCatalogVolatile()) {
      throw new StorageException.InvalidArgument(
          ("cannot store the volume catalog next to %s because the catalog would be lost on"
                  + " reboot; specify --catalog FILE")
              .formatted(metadata));
    }
    return files;
  }

  /// Formats the paths for messages.
  @Override
  public String toString() {
    return metadata + " and " + data;
  }
}
