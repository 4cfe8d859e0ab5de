/// The agent's monitoring: metrics, forecasts, alerts, reports and the Prometheus endpoint.
@NullMarked
package io.lumeo.agent.monitoring;

import org.jspecify.annotations.NullMarked;
