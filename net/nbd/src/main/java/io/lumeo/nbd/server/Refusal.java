package io.lumeo.nbd.server;

import io.lumeo.nbd.protocol.NbdError;

/// Why a request is not even tried.
record Refusal(NbdError error, String message) {}
