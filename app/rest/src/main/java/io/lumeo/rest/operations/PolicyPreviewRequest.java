package io.lumeo.rest.operations;

import org.jspecify.annotations.Nullable;

/// A request to preview a schedule and retention rules.
///
/// @param zone the time zone; by default the server's, as for a new policy
/// @param jitterSeconds the maximum delay of a run
/// @param retention null for the default rules
/// @param days the length of the calendar; 30 by default
public record PolicyPreviewRequest(
    String schedule,
    @Nullable String zone,
    @Nullable Long jitterSeconds,
    PolicyView.@Nullable RetentionView retention,
    @Nullable Integer days) {}
