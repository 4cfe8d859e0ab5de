/// The server of the REST API and the console: authentication, accounts, idempotency, background
/// tasks and events.
///
/// Start with [RestServer]; [RestDispatcher] shows the path of a request.
package io.lumeo.rest;
