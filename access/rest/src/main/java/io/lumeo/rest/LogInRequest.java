package io.lumeo.rest;

import io.lumeo.oidc.ProviderReply;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The body of a log-in: user and password, a one-time link's code, or a provider's callback.
public record LogInRequest(
    @Nullable String user,
    @Nullable String password,
    @Nullable String link,
    @Nullable ProviderReply provider) {
  public LogInRequest {
    var ways = Stream.of(user != null && password != null, link != null, provider != null);
    if (ways.filter(isGiven -> isGiven).count() != 1) {
      throw new IllegalArgumentException("give either user and password, or link, or provider");
    }
  }

  /// Never the password: records end up in logs.
  @Override
  public String toString() {
    return "LogInRequest[%s]".formatted(user == null ? "without a name" : user);
  }
}
