package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.ThinDeviceDetails;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.Superblock;
import io.lumeo.thin.volume.VolumeCatalog;
import io.lumeo.thin.volume.VolumeRegistry;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Tells whether a pool has changed since a dump, from as much of its present state as is readable.
/// The blocks that an outdated dump maps may hold other data by now, with valid checksums.
///
/// @param present the pool's metadata, or null if it is lost
record OutdatedDumpDetector(
    @Nullable BlockDevice present, VolumeCatalog catalog, PoolProgressMonitor progress) {
  private static final System.Logger LOG = System.getLogger(OutdatedDumpDetector.class.getName());

  /// Returns whether the pool is known to differ from the metadata that was built from a dump.
  boolean isOutdated(BlockDevice restored, Map<ThinDeviceId, ThinDeviceDetails> devices)
      throws IOException {
    var dumped = PoolMetadata.readSuperblock(restored, false);
    var superblock = presentSuperblock();
    var mappings = presentMappings(superblock);
    if (mappings != null) {
      return !MessageDigest.isEqual(
          mappings, digest(restored, dumped.mappingRoot(), dumped.detailsRoot()));
    }
    return hasOtherVolumes(devices)
        || (superblock != null
            && (superblock.snapshotTime() > dumped.snapshotTime()
                || superblock.dataMap().allocatedCount() != dumped.dataMap().allocatedCount()));
  }

  private @Nullable Superblock presentSuperblock() {
    try {
      return present == null ? null : PoolMetadata.readSuperblock(present, false);
    } catch (IOException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot compare the dump with the superblock", e);
      return null;
    }
  }

  /// Returns the digest of the pool's mappings, or null if they are damaged or lost.
  private byte @Nullable [] presentMappings(@Nullable Superblock superblock) throws IOException {
    if (present == null) {
      return null;
    }
    var closed = catalog.shutdownRecord();
    try {
      if (superblock != null) {
        return digest(present, superblock.mappingRoot(), superblock.detailsRoot());
      }
      return closed != null && closed.matches(present)
          ? digest(present, closed.mappingRoot(), closed.detailsRoot())
          : null;
    } catch (InterruptedIOException e) {
      throw e;
    } catch (IOException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot compare the dump with the mappings", e);
      return null;
    }
  }

  /// An empty catalog may be a lost one, and proves nothing.
  private boolean hasOtherVolumes(Map<ThinDeviceId, ThinDeviceDetails> devices) {
    var entries = catalog.entries();
    return !entries.isEmpty()
        && (entries.size() != devices.size()
            || entries.stream()
                .anyMatch(it -> !VolumeRegistry.matchesDevice(it, devices.get(it.volume().id()))));
  }

  private byte[] digest(BlockDevice metadata, long mappingRoot, long detailsRoot)
      throws IOException {
    try (var out =
        new DigestOutputStream(
            OutputStream.nullOutputStream(), MessageDigest.getInstance("SHA-256"))) {
      new PoolMetadataDumper(metadata, out, progress).runMappingsOnly(mappingRoot, detailsRoot);
      return out.getMessageDigest().digest();
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JDK has SHA-256", e);
    }
  }
}
