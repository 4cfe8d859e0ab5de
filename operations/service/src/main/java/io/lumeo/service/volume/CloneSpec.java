package io.lumeo.service.volume;

import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeAccessSettings;
import java.util.Collection;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/// A request for a writable clone, in the pool of its origin.
///
/// @param active whether it gets a device at once
/// @param options values of the options that the pool declares
/// @param access null for no grants or I/O limits
public record CloneSpec(
    StorageAddress origin,
    String name,
    boolean active,
    Collection<String> tags,
    @Nullable Long quotaBytes,
    SortedMap<String, String> options,
    @Nullable VolumeAccessSettings access) {
  /// A request without grants or I/O limits.
  public CloneSpec(
      StorageAddress origin,
      String name,
      boolean active,
      Collection<String> tags,
      @Nullable Long quotaBytes,
      SortedMap<String, String> options) {
    this(origin, name, active, tags, quotaBytes, options, null);
  }
}
