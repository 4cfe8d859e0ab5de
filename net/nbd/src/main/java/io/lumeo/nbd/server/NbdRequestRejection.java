package io.lumeo.nbd.server;

import io.lumeo.nbd.protocol.NbdError;

/// The error and message for a request that is rejected before execution.
record NbdRequestRejection(NbdError error, String message) {}
