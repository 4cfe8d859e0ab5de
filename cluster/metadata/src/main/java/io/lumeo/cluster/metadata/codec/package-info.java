/// The binary forms of log entries and of the saved state.
package io.lumeo.cluster.metadata.codec;
