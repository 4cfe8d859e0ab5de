package io.lumeo.service.volume;

import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeAccessSettings;
import java.util.Collection;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/// A request for an empty volume.
///
/// @param pool its path may be empty if the system has only one pool
/// @param keyFile the file on the host with the encryption key; null for no encryption
/// @param externalOrigin a file or device that is read where the volume is unwritten, or null
/// @param options values of the options that the pool declares
/// @param access null for no grants or I/O limits
public record VolumeSpec(
    StorageAddress pool,
    String name,
    long sizeBytes,
    Collection<String> tags,
    @Nullable String keyFile,
    @Nullable Long quotaBytes,
    @Nullable String externalOrigin,
    SortedMap<String, String> options,
    @Nullable VolumeAccessSettings access) {
  /// A request without grants or I/O limits.
  public VolumeSpec(
      StorageAddress pool,
      String name,
      long sizeBytes,
      Collection<String> tags,
      @Nullable String keyFile,
      @Nullable Long quotaBytes,
      @Nullable String externalOrigin,
      SortedMap<String, String> options) {
    this(pool, name, sizeBytes, tags, keyFile, quotaBytes, externalOrigin, options, null);
  }
}
