package io.lumeo.rest.operations;

/// A request to send a dm-thin message, such as `create_thin 0`.
public record PoolMessageRequest(String message) {}
