package io.lumeo.copies.objects;

import io.lumeo.block.StorageException;
import io.lumeo.storage.content.JobMemory;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttribute;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.Abortable;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsRequest;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;

/// Aborts a response whose body exceeds the limit of its request. The SDK would buffer any amount.
/// Also fails a body that is cut short, which the HTTP client notices only by its `Content-Length`.
final class ResponseSizeLimiter implements ExecutionInterceptor {
  /// Every request must set it.
  static final ExecutionAttribute<Integer> MAX_BYTES = new ExecutionAttribute<>("LumeoMaxBytes");

  private static final Pattern RANGE = Pattern.compile("bytes (\\d{1,18})-(\\d{1,18})/.*");
  private static final Pattern LISTING_END = Pattern.compile("</List\\w+>|<List[^<>]{1,200}/>");

  /// The body began, but did not arrive completely.
  static final class TruncatedException extends IOException {
    private static final long serialVersionUID = 1;

    TruncatedException(@Nullable Throwable cause) {
      super(cause);
    }
  }

  /// Not an [IOException], which the SDK would retry.
  static final class ExceededException extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  @Override
  public Optional<InputStream> modifyHttpResponseContent(
      Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
    return context
        .responseBody()
        .map(body -> read(context, body, attributes.getAttribute(MAX_BYTES)));
  }

  private static InputStream read(
      Context.ModifyHttpResponse context, InputStream body, int maxBytes) {
    try (body) {
      var bytes = readWithinHeap(body, maxBytes);
      if (body.read() >= 0) {
        ((Abortable) body).abort(); // closing alone would drain it
        throw new ExceededException();
      }
      if (isTruncated(context, bytes)) {
        throw new UncheckedIOException(new TruncatedException(null));
      }
      return new ByteArrayInputStream(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(new TruncatedException(e));
    }
  }

  private static byte[] readWithinHeap(InputStream body, int maxBytes) throws IOException {
    try {
      return JobMemory.read(body, maxBytes, "the response");
    } catch (StorageException e) {
      ((Abortable) body).abort();
      throw new IllegalStateException(e); // the store finds it among the causes
    }
  }

  private static boolean isTruncated(Context.ModifyHttpResponse context, byte[] body) {
    var response = context.httpResponse();
    if (!response.isSuccessful()) {
      return false;
    }
    if (context.request() instanceof ListObjectsV2Request
        || context.request() instanceof ListObjectVersionsRequest) {
      var text = new String(body, StandardCharsets.ISO_8859_1);
      return (text.isEmpty() || text.startsWith("<?xml") || text.startsWith("<List"))
          && !LISTING_END.matcher(text).find();
    }
    var range = RANGE.matcher(response.firstMatchingHeader("Content-Range").orElse(""));
    return range.matches()
        && body.length <= Long.parseLong(range.group(2)) - Long.parseLong(range.group(1));
  }
}
