/// Delivery of notifications by webhook, mail, command and Alertmanager.
package io.lumeo.alerts.channel;
