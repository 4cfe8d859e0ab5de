/// The models that are fitted to usage over time.
///
/// Start with [TrendModel] and [ForecastBacktest].
package io.lumeo.forecasts.trend;
