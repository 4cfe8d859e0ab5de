package io.lumeo.service.client;

import io.lumeo.block.StorageException;
import io.lumeo.http.ErrorResponse;

public final class ErrorResponseConverter {
  private ErrorResponseConverter() {}

  public static StorageException toFailure(ErrorResponse error) {
    return PoolServerClient.toFailure(error);
  }
}
