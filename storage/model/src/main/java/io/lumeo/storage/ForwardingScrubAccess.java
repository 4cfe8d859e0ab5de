package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.storage.ForwardingStorageSystem.Router;
import io.lumeo.storage.content.DataRepair;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.VerifiedStep;
import io.lumeo.storage.content.VolumeRange;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// Passes every call on to [StorageSystem#scrub] of another system. A decorator overrides the calls
/// that it changes.
public class ForwardingScrubAccess implements ScrubAccess {
  private final Router router;

  /// Forwards to one system.
  public ForwardingScrubAccess(StorageSystem system) {
    this(Router.to(system));
  }

  /// Forwards to the system that `router` chooses for each call.
  public ForwardingScrubAccess(Router router) {
    this.router = router;
  }

  @Override
  public void mappings(String volume, VolumeRange range, Consumer<MappedRange> visitor)
      throws StorageException {
    router.forward(target -> {
      target.scrub().mappings(volume, range, visitor);
      return true;
    });
  }

  @Override
  public List<String> checksums(String volume, List<VolumeRange> ranges, int unitBytes)
      throws StorageException {
    return router.forward(target -> target.scrub().checksums(volume, ranges, unitBytes));
  }

  @Override
  public List<String> checksums(
      String volume, List<VolumeRange> ranges, int unitBytes, LongConsumer onRead)
      throws StorageException {
    return router.forward(target -> target.scrub().checksums(volume, ranges, unitBytes, onRead));
  }

  @Override
  public VerifiedStep verify(String pool, long offset, long maxBytes) throws StorageException {
    return router.forward(target -> target.scrub().verify(pool, offset, maxBytes));
  }

  @Override
  public void confirmChecksums(String pool) throws StorageException {
    var _ =
        router.forward(target -> {
          target.scrub().confirmChecksums(pool);
          return true;
        });
  }

  @Override
  public boolean repair(String volume, DataRepair repair) throws StorageException {
    return router.forward(target -> target.scrub().repair(volume, repair));
  }
}
