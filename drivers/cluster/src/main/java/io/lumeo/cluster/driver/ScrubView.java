package io.lumeo.cluster.driver;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// The progress of a datanode's scrub, which verifies every checksum.
///
/// @param checkedBytes for the running scrub, or else the last one
/// @param lastFinished null if none has finished since the datanode started
public record ScrubView(
    String node,
    boolean running,
    long checkedBytes,
    long damagedBlocks,
    @Nullable Instant lastFinished) {}
