package io.lumeo.cli;

import io.lumeo.pools.LocalVolumes;
import io.lumeo.pools.VolumeService;
import io.lumeo.rest.DirectoryPool;
import java.io.IOException;
import java.nio.file.Path;

/// Speaks to the running server of a directory, or opens the pool when there is none.
public final class PoolConnector implements Connector {
  private final Chronicle chronicle;

  /// Of pools whose changes nobody writes down.
  public PoolConnector() {
    this((_, _, _) -> _ -> {});
  }

  /// @param chronicle is told of changes that are made without a server
  public PoolConnector(Chronicle chronicle) {
    this.chronicle = chronicle;
  }

  @Override
  public VolumeService connect(Where where) throws IOException {
    return where.isDirectory()
        ? connect(where.directory())
        : ServedElsewhere.orSaid(where, () -> LocalVolumes.open(where.files()));
  }

  @Override
  public Chronicle chronicle() {
    return chronicle;
  }

  private VolumeService connect(Path directory) throws IOException {
    var pool = new DirectoryPool(directory).connect();
    return pool instanceof LocalVolumes ? new ChronicledVolumes(pool, directory, chronicle) : pool;
  }
}
