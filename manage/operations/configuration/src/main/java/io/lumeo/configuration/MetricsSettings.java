package io.lumeo.configuration;

/// The settings of the Prometheus endpoint, which listens on loopback only.
///
/// @param port 0 turns it off
public record MetricsSettings(int port) {}
