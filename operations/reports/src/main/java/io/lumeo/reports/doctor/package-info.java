/// One evaluation of all health checks, as text or for Nagios.
package io.lumeo.reports.doctor;
