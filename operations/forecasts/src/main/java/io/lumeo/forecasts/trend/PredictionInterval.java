package io.lumeo.forecasts.trend;

/// A forecast value with its prediction interval: `low` is P10, `high` is P90.
public record PredictionInterval(double low, double likely, double high) {}
