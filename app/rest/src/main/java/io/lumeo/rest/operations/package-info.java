/// The REST routes for storage systems, policies, forecasts, alerts and the audit log, backed by
/// the agent in this process.
///
/// Start with [RestEndpointRegistry].
@NullMarked
package io.lumeo.rest.operations;

import org.jspecify.annotations.NullMarked;
