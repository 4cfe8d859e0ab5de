package io.lumeo.service.client;

import static io.lumeo.service.client.RemotePoolDataAccess.volumePath;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.ScrubAccess;
import io.lumeo.storage.content.ChecksumStatus;
import io.lumeo.storage.content.DataRepair;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.VerifiedStep;
import io.lumeo.storage.content.VolumeRange;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/// Asks a running server to verify and repair its pool's data.
record RemotePoolScrubAccess(PoolServerClient server) implements ScrubAccess {
  @Override
  public void mappings(String volume, VolumeRange range, Consumer<MappedRange> visitor)
      throws StorageException {
    for (long at = range.offset(); at < range.end(); ) {
      var page =
          server.post(
              volumePath(volume, "mappings"),
              new VolumeRange(at, range.end() - at),
              RemoteDriverMessages.MappingPage.class);
      page.mappings().forEach(visitor);
      at = Objects.requireNonNullElse(page.next(), range.end());
    }
  }

  /// A failing disk may take minutes, so this has no timeout while the server is alive.
  @Override
  public List<String> checksums(String volume, List<VolumeRange> ranges, int unitBytes)
      throws StorageException {
    return server
        .postWithProgress(
            volumePath(volume, "checksums"),
            new RemoteDriverMessages.ChecksumRequest(ranges, unitBytes),
            RemoteDriverMessages.ChecksumList.class,
            "compute checksums",
            ProgressMonitor.none())
        .checksums();
  }

  @Override
  public VerifiedStep verify(String pool, long offset, long maxBytes) throws StorageException {
    return server.postWithProgress(
        volumePath(pool, "verify"),
        new RemoteDriverMessages.VerifyRequest(offset, maxBytes),
        VerifiedStep.class,
        "verify checksums",
        ProgressMonitor.none());
  }

  @Override
  public void confirmChecksums(String pool) throws StorageException {
    var _ = server.post(volumePath(pool, "confirm"), Map.of(), ChecksumStatus.class);
  }

  @Override
  public boolean repair(String volume, DataRepair repair) throws StorageException {
    return server
        .post(volumePath(volume, "repair"), repair, RemoteDriverMessages.DataRepairResult.class)
        .repaired();
  }
}
