package io.lumeo.alerts;

import java.time.Instant;
import java.util.Optional;

/// An alert with its details for display, announced or not.
///
/// @param severity of its step; of a pending one, of the step that it waits for
/// @param status what its condition amounts to now, without hold times and hysteresis
/// @param since when it began to fire, or else when it last changed
/// @param silence that keeps it from being announced now, if one does
public record KnownAlert(
    Alert alert,
    Severity severity,
    Status status,
    AlertText text,
    Instant since,
    Optional<Silence> silence) {}
