/// The agent's monitoring: metrics, forecasts, alerts, reports and the Prometheus endpoint.
///
/// Start with [AgentMonitoring].
@NullMarked
package io.lumeo.agent.monitoring;

import org.jspecify.annotations.NullMarked;
