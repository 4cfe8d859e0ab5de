/// The agent's monitoring: metrics, forecasts, alerts, reports and the Prometheus endpoint.
@NullMarked
package io.lumeo.agent.watch;

import org.jspecify.annotations.NullMarked;
