package io.lumeo.rest.operations;

import io.lumeo.agent.runs.NextRun;
import io.lumeo.policies.RetentionCalendar;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The preview of a schedule and retention rules.
///
/// @param truncatedAt the time at which the calendar was cut off; null if it is complete
public record PolicyPreviewView(
    List<NextRun> next, List<RetentionCalendar.Day> calendar, @Nullable Instant truncatedAt) {}
