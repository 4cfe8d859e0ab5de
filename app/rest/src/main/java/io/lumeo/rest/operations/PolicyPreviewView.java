package io.lumeo.rest.operations;

import io.lumeo.agent.runs.UpcomingPolicyRun;
import io.lumeo.policies.RetentionPreview;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The preview of a schedule and retention rules.
///
/// @param truncatedAt the time at which the calendar was cut off; null if it is complete
public record PolicyPreviewView(
    List<UpcomingPolicyRun> next,
    List<RetentionPreview.Day> calendar,
    @Nullable Instant truncatedAt) {}
