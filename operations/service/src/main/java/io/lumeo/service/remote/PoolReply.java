package io.lumeo.service.remote;

import io.lumeo.http.ErrorResponse;
import org.jspecify.annotations.Nullable;

/// The JSON section of the reply to a [PoolRequest].
///
/// @param result a JSON tree; null if the request has none, or has failed
public record PoolReply(@Nullable Object result, @Nullable ErrorResponse error) {}
