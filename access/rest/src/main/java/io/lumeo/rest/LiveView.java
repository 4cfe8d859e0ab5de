package io.lumeo.rest;

/// The liveness response.
///
/// @param status always `ok`
public record LiveView(String status) {}
