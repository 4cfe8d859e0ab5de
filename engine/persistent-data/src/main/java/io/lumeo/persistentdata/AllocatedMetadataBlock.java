package io.lumeo.persistentdata;

import java.lang.foreign.MemorySegment;

/// A newly allocated metadata block. Its bytes are writable until the transaction is sealed.
public record AllocatedMetadataBlock(long block, MemorySegment bytes) {}
