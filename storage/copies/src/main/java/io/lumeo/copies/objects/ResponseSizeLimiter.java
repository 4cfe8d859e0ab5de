package io.lumeo.copies.objects;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Optional;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttribute;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.Abortable;

/// Aborts a response whose body exceeds the limit of its request. The SDK would buffer any amount.
final class ResponseSizeLimiter implements ExecutionInterceptor {
  /// Every request must set it.
  static final ExecutionAttribute<Integer> MAX_BYTES = new ExecutionAttribute<>("LumeoMaxBytes");

  /// Not an [IOException], which the SDK would retry.
  static final class ExceededException extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  @Override
  public Optional<InputStream> modifyHttpResponseContent(
      Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
    return context.responseBody().map(body -> read(body, attributes.getAttribute(MAX_BYTES)));
  }

  private static InputStream read(InputStream body, int maxBytes) {
    try (body) {
      var bytes = body.readNBytes(maxBytes);
      if (body.read() >= 0) {
        ((Abortable) body).abort(); // closing alone would drain it
        throw new ExceededException();
      }
      return new ByteArrayInputStream(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
