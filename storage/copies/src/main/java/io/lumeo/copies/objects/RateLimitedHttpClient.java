package io.lumeo.copies.objects;

import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;

/// Limits the rate of request bodies. This happens below the SDK, which also reads a body to sign
/// it.
record RateLimitedHttpClient(SdkHttpClient client, RateLimiter limiter) implements SdkHttpClient {
  @Override
  public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
    var limited = HttpExecuteRequest.builder().request(request.httpRequest());
    request
        .contentStreamProvider()
        .ifPresent(body -> limited.contentStreamProvider(() -> limiter.limit(body.newStream())));
    return client.prepareRequest(limited.build());
  }

  @Override
  public void close() {
    client.close();
  }
}
