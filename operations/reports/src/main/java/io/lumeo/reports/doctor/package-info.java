/// One evaluation of all health checks, as text or for Nagios.
///
/// Start with [HealthChecker].
package io.lumeo.reports.doctor;
