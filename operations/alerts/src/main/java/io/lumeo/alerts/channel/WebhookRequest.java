package io.lumeo.alerts.channel;

import java.net.URI;

/// A message in the form that its receiver takes.
///
/// @param body a JSON tree or a record
record WebhookRequest(URI address, Object body) {}
