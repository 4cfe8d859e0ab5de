/// Alert rules, their evaluation, silences and the stored state of alerts.
///
/// Start with [AlertEngine]; [BuiltInAlertRules] lists the rules. See `docs/design/monitoring.md`.
package io.lumeo.alerts;
