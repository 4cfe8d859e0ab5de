/// Forecasts and what-if scenarios for the managed hosts.
///
/// Start with [HostForecast].
package io.lumeo.agent.forecast;
