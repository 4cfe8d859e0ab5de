package io.lumeo.forecasts;

import java.time.Instant;

/// A device's I/O rates at one moment.
public record DiskLoadSample(Instant at, DiskRates rates) {}
