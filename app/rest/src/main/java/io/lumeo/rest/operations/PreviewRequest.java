package io.lumeo.rest.operations;

import org.jspecify.annotations.Nullable;

/// A schedule and a retention to preview.
///
/// @param zone whose clocks are meant; UTC if it is not said
/// @param jitterSeconds by how much runs may be late
/// @param retention what is kept; as a policy that does not say
/// @param days how many days the calendar has; 30 if it is not said
public record PreviewRequest(
    String schedule,
    @Nullable String zone,
    @Nullable Long jitterSeconds,
    PolicyView.@Nullable RetentionView retention,
    @Nullable Integer days) {}
