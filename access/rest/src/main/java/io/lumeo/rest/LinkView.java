package io.lumeo.rest;

/// The owner's one-time sign-in link, valid for ten minutes.
public record LinkView(String path) {}
