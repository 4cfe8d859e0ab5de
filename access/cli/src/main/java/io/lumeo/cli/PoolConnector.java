package io.lumeo.cli;

import io.lumeo.pools.LocalVolumes;
import io.lumeo.pools.VolumeService;
import io.lumeo.rest.DirectoryPool;
import java.io.IOException;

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
  public VolumeService connect(PoolLocation where) throws IOException {
    VolumeService pool =
        where.isDirectory()
            ? new DirectoryPool(where.directory()).connect()
            : ServedElsewhere.orSaid(where, () -> LocalVolumes.open(where.files()));
    var home = where.home();
    return pool instanceof LocalVolumes && home.isPresent()
        ? new ChronicledVolumes(pool, home.get(), chronicle)
        : pool;
  }

  @Override
  public Chronicle chronicle() {
    return chronicle;
  }
}
