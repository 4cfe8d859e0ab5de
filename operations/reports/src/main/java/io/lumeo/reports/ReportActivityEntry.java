package io.lumeo.reports;

import java.time.Instant;

/// A completed or rejected action in a report.
///
/// @param actor the requesting user or policy
/// @param verb such as `extend` or `snapshot create`
/// @param target the affected object
/// @param result such as `done`, `refused`, `failed`
/// @param detail the change, or the reason for the failure
public record ReportActivityEntry(
    Instant at,
    String host,
    String actor,
    String verb,
    String target,
    String result,
    String detail) {}
