package io.lumeo.cluster.driver;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// How far a datanode's scrub is, which proves every checksum.
///
/// @param checkedBytes by the scrub that runs, or else by the last
/// @param lastFinished null if none has since the datanode started
public record ScrubView(
    String node,
    boolean running,
    long checkedBytes,
    long damagedBlocks,
    @Nullable Instant lastFinished) {}
