package io.lumeo.configuration;

import java.time.Duration;
import java.util.List;

/// The settings of a scheduled trim, which returns freed blocks to their pools.
///
/// @param deadline how long one volume may take
public record TrimSettings(
    String name, List<Selector> volumes, TimetableSettings timetable, Duration deadline) {}
