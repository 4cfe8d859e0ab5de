/// The services for health checks, alerts, silences, notification channels, forecasts, reports and
/// tuning.
///
/// Start with [DoctorService], [AlertService] or [ForecastService].
package io.lumeo.service.monitoring;
