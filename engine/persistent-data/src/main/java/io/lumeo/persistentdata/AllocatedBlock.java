package io.lumeo.persistentdata;

import java.lang.foreign.MemorySegment;

/// A newly allocated metadata block. Its bytes are writable until the transaction is sealed.
public record AllocatedBlock(long block, MemorySegment bytes) {}
