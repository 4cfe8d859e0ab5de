package io.lumeo.tuning;

/// The outcome of comparing a benchmark's candidates for one use case.
sealed interface TuningVerdict permits TuningRecommendation, InconclusiveComparison {}
