import org.jspecify.annotations.NullMarked;

/// Alerting: rules, their state, silences, channels, and the metrics they are drawn from.
@NullMarked
module io.lumeo.alerts {
  requires transitive io.lumeo.storage;
  requires transitive io.lumeo.state;
  requires io.prometheus.metrics.config;
  requires io.prometheus.metrics.model;
  requires io.prometheus.writer.text;
  requires jakarta.mail;
  requires java.sql;
  requires com.google.re2j;
  requires transitive io.lumeo.http;
  requires static io.soabase.recordbuilder.core;
  requires static transitive java.compiler;
  requires static transitive org.jspecify;

  exports io.lumeo.alerts;
  exports io.lumeo.alerts.channel;
  exports io.lumeo.alerts.metrics;
}
