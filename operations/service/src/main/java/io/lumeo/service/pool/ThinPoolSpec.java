package io.lumeo.service.pool;

import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A request for a thin pool in a volume group. Null and empty values leave the choice to LVM.
public record ThinPoolSpec(
    String name,
    long dataBytes,
    @Nullable Long metadataBytes,
    @Nullable Long chunkBytes,
    List<String> dataDevices,
    List<String> metadataDevices,
    @Nullable String profile,
    Collection<String> tags) {}
