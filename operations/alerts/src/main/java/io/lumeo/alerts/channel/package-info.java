/// Delivery of notifications by webhook, mail, command and Alertmanager.
///
/// Start with [NotificationChannel].
package io.lumeo.alerts.channel;
