/// The models that are fitted to usage over time.
package io.lumeo.forecasts.trend;
