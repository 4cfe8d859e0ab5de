package io.lumeo.rest.operations;

import io.lumeo.agent.runs.NextRun;
import io.lumeo.policies.RetentionCalendar;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The preview of a schedule and a retention.
///
/// @param truncatedAt from when on the calendar knows nothing; null if it is complete
public record PreviewView(
    List<NextRun> next, List<RetentionCalendar.Day> calendar, @Nullable Instant truncatedAt) {}
