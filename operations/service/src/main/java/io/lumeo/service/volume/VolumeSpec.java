package io.lumeo.service.volume;

import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.property.PropertyValues;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/// A request for an empty volume.
///
/// @param pool its path may be empty if the system has only one pool
/// @param keyFile the file on the host with the encryption key; null for no encryption
/// @param externalOrigin a file or device that is read where the volume is unwritten, or null
public record VolumeSpec(
    StorageAddress pool,
    String name,
    long sizeBytes,
    Collection<String> tags,
    @Nullable String keyFile,
    @Nullable String externalOrigin,
    PropertyValues properties) {}
