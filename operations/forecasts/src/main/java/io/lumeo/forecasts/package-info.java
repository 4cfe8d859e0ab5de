/// The history of usage and load, and forecasts of when space runs out.
///
/// Start with [TimeSeriesStore] and [Forecaster]. See `docs/reference/forecasts.md`.
package io.lumeo.forecasts;
