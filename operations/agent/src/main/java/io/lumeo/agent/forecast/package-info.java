/// Forecasts and what-if scenarios for the managed hosts.
package io.lumeo.agent.forecast;
